/** Records the runs of jobs, and says which jobs have failed or are overdue. */
@NullMarked
package io.holdfast.core.jobs;

import org.jspecify.annotations.NullMarked;
