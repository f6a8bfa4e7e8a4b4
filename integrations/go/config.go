package holdfast

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
)

// Config says how to reach a cluster. The zero value reads everything from the environment.
type Config struct {
	// Endpoints are the HTTP ports of some nodes, which name the others, such as "https://lock-1:7431". The default is
	// HOLDFAST_HTTP_ENDPOINTS, else HOLDFAST_ENDPOINTS with 30 added to each port, else the cluster of "holdfast up".
	Endpoints []string

	// AccessToken authenticates the client. AccessTokenFile names a file with the token instead, which is read for
	// each request; while it is missing or incomplete, the previous token is used. If both are empty, the client
	// reads HOLDFAST_ACCESS_TOKEN_FILE, else HOLDFAST_ACCESS_TOKEN.
	AccessToken, AccessTokenFile string

	// TLS defaults to the files in HOLDFAST_TLS_CA, HOLDFAST_TLS_CERTIFICATE and HOLDFAST_TLS_KEY. Those are read for
	// each new connection; while one of them is invalid, the previous ones are used.
	TLS *tls.Config

	// AllowUnencryptedToken sends the access token to the endpoints also without TLS, so that others in the network can
	// read it. HOLDFAST_ALLOW_UNENCRYPTED_TOKEN=true has the same effect.
	AllowUnencryptedToken bool

	// ClusterIdentity names the only cluster that the client may use, as "holdfast cluster status" shows it. The default
	// is HOLDFAST_CLUSTER_IDENTITY, else the cluster to which the endpoints lead at the first call.
	ClusterIdentity string

	// Timeout is how long a call looks for a working node; by default 10 s. It does not limit the wait for a lock.
	Timeout time.Duration

	// Logger receives warnings. The default is slog.Default().
	Logger *slog.Logger

	// DialContext opens each connection to a node, for example through a tunnel. The client adds TLS to it. The default
	// remembers the addresses of each name, and tries all of them. The client ignores the variables for proxies.
	DialContext func(ctx context.Context, network, address string) (net.Conn, error)
}

// settings is a Config with all defaults, and with each endpoint as a URL without a final slash.
type settings struct {
	Config
	token    *tokenSource
	tlsFiles *tlsFiles // nil unless TLS comes from the environment
}

const (
	localCluster      = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403"
	defaultClientPort = "7401"
	httpPortOffset    = 30
)

func variable(name string) string { return strings.TrimSpace(os.Getenv("HOLDFAST_" + name)) }

func (c Config) complete() (s settings, err *Error) {
	c.Timeout = cmp.Or(c.Timeout, defaultTimeout)
	if err := checkRange("Config.Timeout", c.Timeout, 100*time.Millisecond, 24*time.Hour); err != nil {
		return s, err
	}
	c.ClusterIdentity = cmp.Or(c.ClusterIdentity, variable("CLUSTER_IDENTITY"))
	if it := c.ClusterIdentity; it != "" && (len(it) != identityDigits || strings.Trim(it, "0123456789abcdef") != "") {
		return s, invalid("Config.ClusterIdentity (HOLDFAST_CLUSTER_IDENTITY) is %q; it must be the 16 digits from 0-9"+
			" and a-f that 'holdfast cluster status' shows as the identity", it)
	}
	if c.AccessToken != "" && c.AccessTokenFile != "" {
		return s, invalid("Config has both AccessToken and AccessTokenFile; set only one")
	}
	if c.AccessToken == "" && c.AccessTokenFile == "" {
		c.AccessToken, c.AccessTokenFile = variable("ACCESS_TOKEN"), variable("ACCESS_TOKEN_FILE")
	}
	if s.token, err = newTokenSource(c.AccessToken, c.AccessTokenFile); err != nil {
		return s, err
	}
	if c.TLS != nil {
		c.TLS = c.TLS.Clone()
		c.TLS.NextProtos = nil // the HTTP port speaks only HTTP/1
	} else if s.tlsFiles, err = tlsOfEnvironment(); err != nil {
		return s, err
	}
	if c.Endpoints, err = parseEndpoints(c.Endpoints, c.TLS != nil || s.tlsFiles != nil); err != nil {
		return s, err
	}
	s.Config = c
	err = s.requireEncryption()
	return s, err
}

// requireEncryption refuses endpoints at which the access token would leave this host in clear text, unless that is
// allowed.
func (s *settings) requireEncryption() *Error {
	text := variable("ALLOW_UNENCRYPTED_TOKEN")
	isAllowed := strings.EqualFold(text, "true")
	if !isAllowed && text != "" && !strings.EqualFold(text, "false") {
		return invalid("HOLDFAST_ALLOW_UNENCRYPTED_TOKEN is %q; it must be true or false", text)
	}
	needsTLS := !isAllowed && !s.AllowUnencryptedToken && s.token.get() != ""
	for _, endpoint := range s.Endpoints {
		if needsTLS && isExposed(endpoint) {
			return invalid("the access token would reach another host without encryption, at %s. Set Config.TLS"+
				" (HOLDFAST_TLS_CA), or accept that with Config.AllowUnencryptedToken"+
				" (HOLDFAST_ALLOW_UNENCRYPTED_TOKEN=true)", endpoint)
		}
	}
	return nil
}

func isExposed(endpoint string) bool {
	return !strings.HasPrefix(endpoint, "https:") && !isLoopback(hostOf(endpoint))
}

func hostOf(endpoint string) string {
	address, err := url.Parse(endpoint)
	if err != nil {
		return ""
	}
	return address.Hostname()
}

func isLoopback(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

func parseEndpoints(given []string, hasTLS bool) ([]string, *Error) {
	ofHTTP := variable("HTTP_ENDPOINTS")
	if _, isSet := os.LookupEnv("HOLDFAST_ENDPOINTS"); isSet && len(given) == 0 && ofHTTP+variable("ENDPOINTS") == "" {
		// A script has probably failed to set it. The cluster on this machine would be the wrong one.
		return nil, invalid("HOLDFAST_ENDPOINTS is empty: name nodes as HOST:PORT,HOST:PORT, or leave it out")
	}
	text := cmp.Or(ofHTTP, variable("ENDPOINTS"), localCluster)
	if len(given) > 0 {
		text = strings.Join(given, ",")
	}
	// Before any endpoint is shown, because a comma in a password would divide it.
	if strings.ContainsAny(text, "@?") {
		return nil, invalid("an endpoint has a user, a password or a query, and is not shown; each must be like" +
			" http://lock-1:7431. The access token is a separate setting")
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
	given := word
	if !strings.Contains(word, "://") {
		if hasTLS {
			word = "https://" + word
		} else {
			word = "http://" + word
		}
	}
	address, err := url.Parse(word)
	if err != nil || address.Scheme != "http" && address.Scheme != "https" || address.Hostname() == "" ||
		strings.ContainsAny(word, "#,") {
		return "", invalid("endpoint is %q; it must be like http://lock-1:7431", given)
	}
	if hasTLS && address.Scheme == "http" {
		return "", invalid("endpoint is %q, but TLS is configured; it must begin with https://", given)
	}
	port, err := strconv.Atoi(cmp.Or(address.Port(), defaultClientPort))
	if isClientPort {
		// The command line names the client ports. By convention, the HTTP ports have a fixed distance from them.
		port += httpPortOffset
		address.Host = net.JoinHostPort(address.Hostname(), strconv.Itoa(port))
	}
	if err != nil || port < 1 || port > 65535 {
		return "", invalid("the HTTP port of the endpoint %q is %d; it must be from 1 to 65535", given, port)
	}
	return strings.TrimRight(address.String(), "/"), nil
}
