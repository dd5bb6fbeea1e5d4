package outbound

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
	"syscall"
	"time"

	"golang.org/x/net/http/httpproxy"
	"golang.org/x/net/idna"
)

// ProxyConfig specifies the forward proxies for outbound HTTP requests.
type ProxyConfig struct {
	// HTTPS and HTTP are the URLs of the proxies for requests with these schemes. Requests connect
	// directly if the URL is empty.
	HTTPS, HTTP string
	// User and Password, if set, replace the credentials in the URLs.
	User, Password string
	// NoProxy lists the hosts to connect to directly, in the syntax of the variable NO_PROXY.
	NoProxy []string
	// Lookup resolves a host name for the SSRF check. If it is nil, the system's resolver is used.
	Lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// Proxy selects the forward proxy for each request. A nil *Proxy connects directly.
type Proxy struct {
	selectFor func(*url.URL) (*url.URL, error)
	lookup    func(ctx context.Context, network, host string) ([]netip.Addr, error)
	// checkAddress returns an error for a target address that SSRF protection blocks.
	checkAddress func(network, address string, conn syscall.RawConn) error
}

// NewProxy validates c and returns its Proxy, or nil if c names no proxy. The error never quotes a
// URL, which may contain a password.
func NewProxy(c ProxyConfig) (*Proxy, error) {
	if c.HTTPS == "" && c.HTTP == "" {
		return nil, nil //nolint:nilnil // a nil *Proxy is valid
	}
	for _, text := range []*string{&c.HTTPS, &c.HTTP} {
		if *text == "" {
			continue
		}
		if !strings.Contains(*text, "://") { // proxy variables often omit the scheme
			*text = "http://" + *text
		}
		u, err := url.Parse(*text)
		if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
			return nil, errors.New("the proxy is not an http or https URL such as http://proxy.example.com:3128")
		}
		if c.User != "" {
			u.User = url.UserPassword(c.User, c.Password)
		}
		*text = u.String()
	}
	if c.Lookup == nil {
		c.Lookup = net.DefaultResolver.LookupNetIP
	}
	selector := httpproxy.Config{HTTPSProxy: c.HTTPS, HTTPProxy: c.HTTP, NoProxy: strings.Join(c.NoProxy, ",")}
	return &Proxy{selectFor: selector.ProxyFunc(), lookup: c.Lookup, checkAddress: rejectInternalAddress}, nil
}

// urlFor returns the proxy for a request to target, or nil for a direct connection. Requests to
// localhost and to loopback addresses always connect directly.
func (p *Proxy) urlFor(target *url.URL) *url.URL {
	if p == nil {
		return nil
	}
	proxyURL, _ := p.selectFor(target) // it fails only in a CGI program
	return proxyURL
}

// lookupTimeout limits the local DNS query for the SSRF check. Networks that require a proxy often
// drop queries for outside names.
const lookupTimeout = time.Second

// blockedError reports a request that SSRF protection does not pass to the proxy. It matches
// errBlockedAddress.
type blockedError string

func (e blockedError) Error() string      { return string(e) }
func (blockedError) Is(target error) bool { return target == errBlockedAddress }

const (
	errPlainHTTP  blockedError = "plain HTTP through the outbound proxy is blocked: use https, or list the host by name in the configuration"
	errHostHeader blockedError = "a Host header would redirect a plain HTTP request through the outbound proxy: use https, or remove the header"
)

// localNamePattern matches the names that a proxy may resolve to its own machine, and the legacy
// spellings of IPv4 addresses, such as 127.1, 2130706433 and 0x7f.1.
var localNamePattern = regexp.MustCompile(`(?i)(^|\.)(localhost|\d+|0x[0-9a-f]*)\.?$`)

// checkTarget applies SSRF protection to a request through the proxy, for a host that the operator
// has not listed by name. The proxy resolves the name itself, and may get another address than this
// machine does. The request must therefore use HTTPS: a local service cannot present a certificate
// for the name, so it never receives the request.
func (p *Proxy) checkTarget(ctx context.Context, target *url.URL) error {
	host := target.Hostname()
	if ascii, err := idna.Lookup.ToASCII(host); err == nil { // net/http sends this form, in which some characters become digits
		host = ascii
	}
	var addresses []netip.Addr
	switch literal, err := netip.ParseAddr(host); {
	case target.Scheme != "https":
		return errPlainHTTP
	case err == nil:
		addresses = []netip.Addr{literal}
	case localNamePattern.MatchString(host):
		return errBlockedAddress
	default:
		ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
		defer cancel()
		addresses, _ = p.lookup(ctx, "ip", host) // if this fails, only the proxy can resolve the name
	}
	for _, address := range addresses {
		if err := p.checkAddress("tcp", netip.AddrPortFrom(address, 0).String(), nil); err != nil {
			return err
		}
	}
	return nil
}

// proxyError reports that a request did not get past the proxy, so that its target has not received
// it.
type proxyError struct {
	proxy string // host and port
	cause error
}

func (e *proxyError) Error() string { return fmt.Sprintf("outbound proxy %s: %v", e.proxy, e.cause) }
func (e *proxyError) Unwrap() error { return e.cause }

// newProxyRefusal describes an HTTP status with which a proxy has refused a request to target. It
// omits the proxy's own text, which may quote credentials.
func newProxyRefusal(proxy, target string, status int) error {
	advice := cmp.Or(map[int]string{
		407: "check outboundProxy.user and outboundProxy.passwordFile",
		403: "allow the host at the proxy, or add it to outboundProxy.noProxy",
	}[status], "check that the proxy can reach the host")
	return &proxyError{proxy, fmt.Errorf("it refused the request to %.200s with HTTP status %d: %s", target, status, advice)}
}
