package io.holdfast.core.view;

import io.holdfast.core.model.LeaseOwner;

/**
 * Who has requested a hold.
 *
 * @param owner the owner that holds the lock
 * @param principal the principal whose lease it is; empty if there is none
 * @param requests the number of acquires and conversions that the hold answers. Only a session can have several
 */
public record HoldOrigin(LeaseOwner owner, String principal, int requests) {}
