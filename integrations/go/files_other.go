//go:build !unix

package holdfast

import "math"

func openFilesLimit() int { return math.MaxInt32 }
