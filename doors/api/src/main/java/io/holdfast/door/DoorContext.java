package io.holdfast.door;

/** What a node offers to a door as a whole. {@link DoorClient} is what it offers for each connection. */
public interface DoorContext {
    /** {@return the value of one of the {@link FrontDoor#settings}} */
    <T> T get(DoorSetting<T> setting);

    /** {@return the size of the largest encoded command that fits into a log entry} */
    int maxCommandBytes();
}
