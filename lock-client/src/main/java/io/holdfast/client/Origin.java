package io.holdfast.client;

/**
 * The connection of a client, as its node sees it.
 *
 * @param protocol grpc, http, redis, etcd or zookeeper
 * @param address host and port; behind a proxy, those of the proxy
 * @param principal empty without credentials
 * @param name what the client calls itself, which nobody checks; can be empty
 */
public record Origin(String protocol, String address, String principal, String name) {}
