/**
 * What plays the stories: a cluster, a database and the processes of an application, with their faults. Nothing here is
 * meant to be copied.
 */
@NullMarked
package io.holdfast.examples.stage;

import org.jspecify.annotations.NullMarked;
