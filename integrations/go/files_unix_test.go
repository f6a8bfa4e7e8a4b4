//go:build unix

package holdfast

import (
	"fmt"
	"os"
	"sync/atomic"
	"testing"
)

func TestAKeyInAPipeIsReadOnlyOnce(t *testing.T) {
	_, file := startNode(t, new(atomic.Value))
	key, _ := os.ReadFile(file)
	out, in, _ := os.Pipe()
	defer out.Close()
	in.Write(key)
	in.Close()
	setVariables(t, "TLS_CERTIFICATE="+file, fmt.Sprint("TLS_KEY=/dev/fd/", out.Fd()))
	files, err := tlsOfEnvironment()
	expect(t, asError(err), nil, "")

	_, err = files.current()
	expect(t, asError(err), nil, "")
}
