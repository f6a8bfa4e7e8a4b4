package holdfast

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// maxWriteTime is how long after its last change a file of tokens can be incomplete.
const maxWriteTime = 10 * time.Second

var (
	comment       = regexp.MustCompile(`(?m)(^|[ \t])#.*`)
	printableWord = regexp.MustCompile(`^[!-~]+$`)
)

// tokenSource has the access token of a client. It reads a file for each request.
type tokenSource struct {
	file string
	last atomic.Pointer[string]
}

func newTokenSource(token, file string) (*tokenSource, *Error) {
	if token = strings.TrimSpace(token); file != "" {
		var err *Error
		if token, _, err = readToken(file); err != nil {
			return nil, err
		}
	} else if token != "" && !printableWord.MatchString(token) {
		return nil, invalid("the access token must be one word of printable ASCII")
	}
	s := &tokenSource{file: file}
	s.last.Store(&token)
	return s, nil
}

// get returns the previous token while its file is being replaced.
func (s *tokenSource) get() string {
	last := *s.last.Load()
	if s.file == "" {
		return last
	}
	token, endsWithToken, err := readToken(s.file)
	if err != nil || endsWithToken && len(token) < len(last) && hasJustChanged(s.file) {
		return last
	}
	s.last.Store(&token)
	return token
}

func hasJustChanged(file string) bool {
	info, err := os.Stat(file)
	return err != nil || time.Since(info.ModTime()).Abs() < maxWriteTime
}

// readToken reads a file of tokens as a node does.
func readToken(file string) (token string, endsWithToken bool, _ *Error) {
	text, err := readText("the file of the access token", file)
	if err != nil {
		return "", false, err
	}
	line, _, _ := bytes.Cut(bytes.TrimSpace(comment.ReplaceAll(text, nil)), []byte("\n"))
	if line = bytes.TrimSpace(line); !printableWord.Match(line) {
		return "", false, invalid("the access token in %s must be one word of printable ASCII, saved as UTF-8", file)
	}
	return string(line), bytes.HasSuffix(text, line), nil
}

// tlsFiles has the files that the variables for TLS name. It reads them for each new connection.
type tlsFiles struct {
	ca, certificate, key string

	mu      sync.Mutex
	texts   [3]string // that were last read
	config  *tls.Config
	problem string // that was last reported
}

// tlsOfEnvironment returns nil if no variable for TLS is set.
func tlsOfEnvironment() (*tlsFiles, *Error) {
	ca, certificate, key := variable("TLS_CA"), variable("TLS_CERTIFICATE"), variable("TLS_KEY")
	if ca+certificate+key == "" {
		return nil, nil
	}
	if certificate == "" && key != "" {
		return nil, invalid("HOLDFAST_TLS_KEY is %s, but HOLDFAST_TLS_CERTIFICATE is not set; set both", key)
	}
	f := &tlsFiles{certificate: certificate, key: cmp.Or(key, certificate)}
	if ca != "system" {
		f.ca = ca
	}
	return f, f.load()
}

// current returns the settings of the last files that were valid together. It returns each new problem once.
func (f *tlsFiles) current() (*tls.Config, *Error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	err := f.load()
	if err == nil {
		f.problem = ""
	} else if err.Message != f.problem {
		f.problem = err.Message
		return f.config, err
	}
	return f.config, nil
}

func (f *tlsFiles) load() *Error {
	var texts [3]string
	settings := []string{"HOLDFAST_TLS_CA", "HOLDFAST_TLS_CERTIFICATE", "HOLDFAST_TLS_KEY"}
	for i, file := range []string{f.ca, f.certificate, f.key} {
		if file == "" {
			continue
		}
		if info, err := os.Stat(file); f.config != nil && err == nil && !info.Mode().IsRegular() {
			texts[i] = f.texts[i] // a pipe can be read only once
			continue
		}
		text, err := readText(settings[i], file)
		if err != nil {
			return err
		}
		if texts[i] = string(text); f.config != nil && texts[i] != f.texts[i] && endsInBlock(text) {
			return invalid("%s is %s, which is incomplete", settings[i], file)
		}
	}
	if f.config != nil && texts == f.texts {
		return nil
	}
	config := &tls.Config{}
	if f.ca != "" {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(texts[0])) {
			return invalid("HOLDFAST_TLS_CA is %s, which contains no certificate; it must be a PEM file", f.ca)
		}
	}
	if f.certificate != "" {
		pair, err := tls.X509KeyPair([]byte(texts[1]), []byte(texts[2]))
		if err != nil {
			return invalid("cannot use the certificate in %s with the key in %s: %v", f.certificate, f.key, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	f.texts, f.config = texts, config
	return nil
}

// endsInBlock reports whether a PEM file ends in the middle of a block, which the standard library would skip.
func endsInBlock(text []byte) bool {
	for {
		block, rest := pem.Decode(text)
		if block == nil {
			return bytes.Contains(rest, []byte("-----"))
		}
		text = rest
	}
}

// readText leaves out the byte-order mark that programs for Windows put before UTF-8.
func readText(setting, file string) ([]byte, *Error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, invalid("cannot read %s: %v", setting, err)
	}
	return bytes.TrimPrefix(text, []byte("\ufeff")), nil
}
