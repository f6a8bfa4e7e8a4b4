package holdfast

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"log/slog"
	"net"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"
)

// Config says how to reach a cluster. The zero value reads everything from the environment.
type Config struct {
	// Endpoints are the HTTP ports of all nodes, such as "https://lock-1:7431". The default is
	// HOLDFAST_HTTP_ENDPOINTS, else HOLDFAST_ENDPOINTS with 30 added to each port, else the cluster of "holdfast up".
	Endpoints []string

	// AccessToken authenticates the client. AccessTokenFile names a file with the token instead, which is read for
	// each request; while it is missing or empty, the previous token is used. If both are empty, the client reads
	// HOLDFAST_ACCESS_TOKEN_FILE, else HOLDFAST_ACCESS_TOKEN.
	AccessToken, AccessTokenFile string

	// TLS defaults to the files in HOLDFAST_TLS_CA, HOLDFAST_TLS_CERTIFICATE and HOLDFAST_TLS_KEY.
	TLS *tls.Config

	// Timeout is how long a call looks for a working node; by default 10 s. It does not limit the wait for a lock.
	Timeout time.Duration

	// Logger receives warnings. The default is slog.Default().
	Logger *slog.Logger
}

const (
	localCluster      = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403"
	defaultClientPort = "7401"
	httpPortOffset    = 30
)

var (
	credentialsInURL = regexp.MustCompile(`^(\w+://)?.*@`)
	comment          = regexp.MustCompile(`(?m)(^|[ \t])#.*`)
	printableWord    = regexp.MustCompile(`^[!-~]+$`)
)

func variable(name string) string { return strings.TrimSpace(os.Getenv("HOLDFAST_" + name)) }

// complete returns the configuration with all defaults, and with each endpoint as a URL without a final slash.
func (c Config) complete() (Config, *Error) {
	c.Timeout = cmp.Or(c.Timeout, defaultTimeout)
	if err := checkRange("Config.Timeout", c.Timeout, 100*time.Millisecond, 24*time.Hour); err != nil {
		return c, err
	}
	if c.AccessToken != "" && c.AccessTokenFile != "" {
		return c, invalid("Config has both AccessToken and AccessTokenFile; set only one")
	}
	if c.AccessToken == "" && c.AccessTokenFile == "" {
		c.AccessToken, c.AccessTokenFile = variable("ACCESS_TOKEN"), variable("ACCESS_TOKEN_FILE")
	}
	_, err := c.accessToken()
	if err != nil {
		return c, err
	}
	if c.TLS != nil {
		c.TLS = c.TLS.Clone()
		c.TLS.NextProtos = nil // the HTTP port speaks only HTTP/1
	} else if c.TLS, err = tlsOfEnvironment(); err != nil {
		return c, err
	}
	c.Endpoints, err = parseEndpoints(c.Endpoints, c.TLS != nil)
	return c, err
}

func parseEndpoints(given []string, hasTLS bool) ([]string, *Error) {
	ofHTTP := variable("HTTP_ENDPOINTS")
	text := cmp.Or(ofHTTP, variable("ENDPOINTS"), localCluster)
	if len(given) > 0 {
		text = strings.Join(given, ",")
	}
	words := strings.Fields(strings.ReplaceAll(text, ",", " "))
	if len(words) == 0 {
		words = []string{text}
	}
	for i, word := range words {
		address, err := parseEndpoint(word, hasTLS, len(given) == 0 && ofHTTP == "")
		if err != nil {
			return nil, err
		}
		words[i] = address
	}
	return words, nil
}

func parseEndpoint(word string, hasTLS, isClientPort bool) (string, *Error) {
	shown, _, _ := strings.Cut(credentialsInURL.ReplaceAllString(word, "$1...@"), "?")
	if !strings.Contains(word, "://") {
		if hasTLS {
			word = "https://" + word
		} else {
			word = "http://" + word
		}
	}
	address, err := url.Parse(word)
	if err != nil || address.Scheme != "http" && address.Scheme != "https" || address.Hostname() == "" ||
		address.User != nil || strings.ContainsAny(word, "?#,") {
		return "", invalid("endpoint is %q; it must be like http://lock-1:7431", shown)
	}
	if hasTLS && address.Scheme == "http" {
		return "", invalid("endpoint is %q, but TLS is configured; it must begin with https://", shown)
	}
	port, err := strconv.Atoi(cmp.Or(address.Port(), defaultClientPort))
	if isClientPort {
		// The command line names the client ports. By convention, the HTTP ports have a fixed distance from them.
		port += httpPortOffset
		address.Host = net.JoinHostPort(address.Hostname(), strconv.Itoa(port))
	}
	if err != nil || port < 1 || port > 65535 {
		return "", invalid("the HTTP port of the endpoint %q is %d; it must be from 1 to 65535", shown, port)
	}
	return strings.TrimRight(address.String(), "/"), nil
}

// tlsOfEnvironment returns nil if no variable for TLS is set.
func tlsOfEnvironment() (*tls.Config, *Error) {
	ca, certificate, key := variable("TLS_CA"), variable("TLS_CERTIFICATE"), variable("TLS_KEY")
	if ca+certificate+key == "" {
		return nil, nil
	}
	config := &tls.Config{}
	if ca != "" && ca != "system" {
		text, err := readText("HOLDFAST_TLS_CA", ca)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, invalid("HOLDFAST_TLS_CA is %s, which contains no certificate; it must be a PEM file", ca)
		}
	}
	if certificate == "" {
		if key != "" {
			return nil, invalid("HOLDFAST_TLS_KEY is %s, but HOLDFAST_TLS_CERTIFICATE is not set; set both", key)
		}
		return config, nil
	}
	key = cmp.Or(key, certificate)
	certificateText, err := readText("HOLDFAST_TLS_CERTIFICATE", certificate)
	if err != nil {
		return nil, err
	}
	keyText, err := readText("HOLDFAST_TLS_KEY", key)
	if err != nil {
		return nil, err
	}
	pair, problem := tls.X509KeyPair(certificateText, keyText)
	if problem != nil {
		return nil, invalid("cannot use the certificate in %s with the key in %s: %v", certificate, key, problem)
	}
	config.Certificates = []tls.Certificate{pair}
	return config, nil
}

// accessToken returns the present token, or an empty text. It reads a file of tokens as a node does.
func (c *Config) accessToken() (string, *Error) {
	if c.AccessTokenFile == "" {
		token := strings.TrimSpace(c.AccessToken)
		if token != "" && !printableWord.MatchString(token) {
			return "", invalid("the access token must be one word of printable ASCII")
		}
		return token, nil
	}
	text, err := readText("the file of the access token", c.AccessTokenFile)
	if err != nil {
		return "", err
	}
	line, _, _ := bytes.Cut(bytes.TrimSpace(comment.ReplaceAll(text, nil)), []byte("\n"))
	if line = bytes.TrimSpace(line); !printableWord.Match(line) {
		return "", invalid("the access token in %s must be one word of printable ASCII", c.AccessTokenFile)
	}
	return string(line), nil
}

// readText also accepts the encodings in which programs for Windows write text.
func readText(setting, file string) ([]byte, *Error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, invalid("cannot read %s: %v", setting, err)
	}
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if len(text) >= 2 && order.Uint16(text) == '\ufeff' {
			units := make([]uint16, len(text)/2-1)
			for i := range units {
				units[i] = order.Uint16(text[2*i+2:])
			}
			return []byte(string(utf16.Decode(units))), nil
		}
	}
	return bytes.TrimPrefix(text, []byte("\ufeff")), nil
}
