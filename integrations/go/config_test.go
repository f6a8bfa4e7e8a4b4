package holdfast

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/memory"
)

// setVariables replaces all variables of Holdfast. Each is written as NAME=VALUE, without the prefix.
func setVariables(t *testing.T, variables ...string) {
	for _, it := range os.Environ() {
		if name, _, _ := strings.Cut(it, "="); strings.HasPrefix(name, "HOLDFAST_") {
			t.Setenv(name, "") // restores it after the test
			os.Unsetenv(name)
		}
	}
	for _, it := range variables {
		name, value, _ := strings.Cut(it, "=")
		t.Setenv("HOLDFAST_"+name, value)
	}
}

func writeFile(t *testing.T, text string) string {
	file := filepath.Join(t.TempDir(), "file")
	expect(t, os.WriteFile(file, []byte(text), 0o600), nil, "")
	return file
}

func TestEndpointsComeFromTheConfigurationOrTheEnvironment(t *testing.T) {
	for _, it := range []struct {
		config          Config
		variables, want string
	}{
		{Config{}, "", "http://127.0.0.1:7431 http://127.0.0.1:7432 http://127.0.0.1:7433"},
		{Config{}, "ENDPOINTS=a,[::1]:8000 TLS_CA=system", "https://a:7431 https://[::1]:8030"},
		{Config{}, "ENDPOINTS=a HTTP_ENDPOINTS=b:80,https://c/locks/", "http://b:80 https://c/locks"},
		{Config{Endpoints: []string{"d:1"}, TLS: &tls.Config{}}, "HTTP_ENDPOINTS=b", "https://d:1"},
	} {
		setVariables(t, strings.Fields(it.variables)...)
		config, err := it.config.complete()
		expect(t, asError(err), nil, "")
		equal(t, strings.Join(config.Endpoints, " "), it.want)
	}
}

func TestWrongSettingsAreRefusedWithoutShowingSecrets(t *testing.T) {
	empty := writeFile(t, "# no token")
	for _, it := range []struct {
		config         Config
		variable, want string
	}{
		{Config{Timeout: 5}, "X=", "Config.Timeout is 5ns; it must be a duration from 100ms to 24h"},
		{Config{Endpoints: []string{""}}, "X=", `endpoint is ""`},
		{Config{AccessToken: "secret", AccessTokenFile: empty}, "X=", "set only one"},
		{Config{}, "HTTP_ENDPOINTS=http://me:secret@a", "is not shown"},
		{Config{}, "HTTP_ENDPOINTS=a?token=secret", "is not shown"},
		{Config{}, "HTTP_ENDPOINTS=ftp://a", "it must be like http://lock-1:7431"},
		{Config{}, "ENDPOINTS=a:65535", "is 65565; it must be from 1 to 65535"},
		{Config{Endpoints: []string{"http://a"}}, "TLS_CA=system", "it must begin with https://"},
		{Config{}, "ACCESS_TOKEN=secret word", "one word"},
		{Config{}, "ACCESS_TOKEN_FILE=" + empty, empty},
		{Config{}, "TLS_CA=" + empty, "contains no certificate"},
		{Config{}, "TLS_CA=" + empty + "-missing", "cannot read HOLDFAST_TLS_CA"},
		{Config{}, "TLS_CERTIFICATE=" + empty, "cannot use the certificate"},
		{Config{}, "TLS_KEY=" + empty, "set both"},
	} {
		setVariables(t, it.variable)
		_, err := New(it.config)
		expect(t, err, ErrInvalid, it.want)
		equal(t, strings.Contains(err.Error(), "secret"), false)
	}
}

func TestAFileOfTokensIsReadAsANodeReadsIt(t *testing.T) {
	for _, text := range []string{"a#b", "# old\n\n a#b # new\r\nc\n", "\ufeffa#b"} {
		token, _, _ := readToken(writeFile(t, text))
		equal(t, token, "a#b")
	}
	_, _, err := readToken(writeFile(t, "\xff\xfea\x00#\x00b\x00"))
	expect(t, asError(err), ErrInvalid, "saved as UTF-8")
}

// startNode serves a cluster in memory with TLS, and requires a client certificate. The file has the certificate and
// the key of both sides.
func startNode(t *testing.T, authorization *atomic.Value) (address, file string) {
	table := memory.NewTable()
	node := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		authorization.Store(request.Header.Get("Authorization"))
		if request.Method == http.MethodGet {
			request.Body = nil
		}
		if response, err := table.RoundTrip(request); err == nil {
			io.Copy(w, response.Body)
		}
	}))
	node.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	node.Config.ErrorLog = log.New(io.Discard, "", 0)
	node.StartTLS()
	t.Cleanup(node.Close)
	key, _ := x509.MarshalPKCS8PrivateKey(node.TLS.Certificates[0].PrivateKey)
	return node.Listener.Addr().String(), writeFile(t,
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))+
			string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})))
}

func TestAClientWithCertificateAndChangingTokenLeavesNoGoroutine(t *testing.T) {
	var authorization atomic.Value
	address, certificate := startNode(t, &authorization)
	tokens := writeFile(t, "old")
	setVariables(t, "HTTP_ENDPOINTS="+address, "TLS_CA="+certificate, "TLS_CERTIFICATE="+certificate,
		"ACCESS_TOKEN_FILE="+tokens)
	before := runtime.NumGoroutine()
	locks, err := New(Config{})
	expect(t, err, nil, "")

	expect(t, failure(locks.Lock(t.Context(), "a", TTL(time.Hour))), nil, "")
	equal(t, authorization.Load(), "Bearer old")
	expect(t, os.WriteFile(tokens, nil, 0o600), nil, "")
	expect(t, failure(locks.Lock(t.Context(), "b", TTL(time.Hour))), nil, "")
	equal(t, authorization.Load(), "Bearer old")
	expect(t, os.WriteFile(tokens, []byte("new"), 0o600), nil, "")
	locks.holds.renewAll()
	equal(t, authorization.Load(), "Bearer new")
	locks.Close()

	// The goroutines of net/http end just after their connections, on both sides.
	for end := time.Now().Add(20 * time.Second); runtime.NumGoroutine() > before; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("%d goroutines, but %d before", runtime.NumGoroutine(), before)
		}
	}
}

func transportWith(config *tls.Config) http.RoundTripper {
	s := settings{Config: Config{TLS: config, DialContext: new(net.Dialer).DialContext}}
	return dialer{settings: s}.newTransport(1, 0)
}

func TestEachConnectionComesFromTheDialerAndUsesTheLastValidFiles(t *testing.T) {
	address, file := startNode(t, new(atomic.Value))
	good, _ := os.ReadFile(file)
	other := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: foreignCertificate(t)})
	ca := writeFile(t, string(other))
	// The certificate of the node is for this name, which only the dialer resolves.
	setVariables(t, "HTTP_ENDPOINTS=example.com:1", "TLS_CA="+ca, "TLS_CERTIFICATE="+file)
	locks, err := New(Config{Logger: slog.New(slog.DiscardHandler),
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		}})
	expect(t, err, nil, "")
	defer locks.Close()
	connect := func() error {
		locks.nodes.calls.closeIdleConnections()
		_, err := locks.nodes.status(t.Context(), &locks.nodes.calls, locks.nodes.addresses.first(), time.Minute)
		return asError(err)
	}
	expect(t, connect(), ErrUnavailable, "not trusted")

	both := slices.Concat(other, good)
	for _, text := range [][]byte{both, both[:len(both)-100], nil} {
		expect(t, os.WriteFile(ca, text, 0o600), nil, "")
		expect(t, connect(), nil, "")
	}
}

func foreignCertificate(t *testing.T) []byte {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	expect(t, err, nil, "")
	return certificate
}

func TestAShorterTokenWithoutALineEndIsUsedOnlyWhenItsFileStaysUnchanged(t *testing.T) {
	file := writeFile(t, "old-token")
	source, _ := newTokenSource("", file)
	expect(t, os.WriteFile(file, []byte("new"), 0o600), nil, "")
	equal(t, source.get(), "old-token")
	expect(t, os.Chtimes(file, time.Time{}, time.Now().Add(-maxWriteTime)), nil, "")
	equal(t, source.get(), "new")
	expect(t, os.WriteFile(file, []byte("a\n"), 0o600), nil, "")
	equal(t, source.get(), "a")
}

func TestAnUntrustedCertificateIsExplained(t *testing.T) {
	address, _ := startNode(t, new(atomic.Value))
	r := transportWith(&tls.Config{RootCAs: x509.NewCertPool()})
	request, _ := newRequest(t.Context(), "https://"+address, nil)
	_, err := exchange(r, request, time.Minute)
	expect(t, err, ErrUnavailable, "its certificate is not trusted")
	equal(t, err.MayHaveHappened, false)
}

func TestARefusedClientCertificateIsExplained(t *testing.T) {
	address, _ := startNode(t, new(atomic.Value))
	r := transportWith(&tls.Config{InsecureSkipVerify: true})
	request, _ := newRequest(t.Context(), "https://"+address, nil)
	_, err := exchange(r, request, time.Minute)
	// With TLS 1.3, the client can see the closed connection before it reads the alert of the node.
	for tries := 0; tries < 100 && !strings.Contains(err.Message, "remote error"); tries++ {
		_, err = exchange(r, request, time.Minute)
	}
	expect(t, err, ErrUnavailable, "check HOLDFAST_TLS_CERTIFICATE")
}
