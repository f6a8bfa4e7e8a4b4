package io.holdfast.jepsen.network;

/** The hosts on which the processes of a run are started. Thread safe. */
public interface Hosts {
    /** {@return a place for a node, with free ports; a new one each time} */
    Site site(String node);

    /** {@return a host for clients} */
    NetworkHost host(String name);
}
