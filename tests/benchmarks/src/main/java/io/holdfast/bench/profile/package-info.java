/** What the nodes of Holdfast spend while a load runs: processor time, memory, system calls and disk syncs. */
@NullMarked
package io.holdfast.bench.profile;

import org.jspecify.annotations.NullMarked;
