package realm_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// attack is a group of redirect targets that are all allowed or all rejected, for the same reason.
type attack struct {
	Why      string   `json:"why"`
	Allowed  bool     `json:"allowed"`
	Patterns []string `json:"patterns"`
	URLs     []string `json:"urls"`
}

// attacks returns the known open redirect techniques, and the legitimate targets that must stay allowed.
func attacks(t testing.TB) []attack {
	t.Helper()
	raw, err := os.ReadFile("testdata/goto.json")
	if err != nil {
		t.Fatal(err)
	}
	var all []attack
	if err := json.Unmarshal(raw, &all); err != nil {
		t.Fatal(err)
	}
	return all
}

func TestGotoAttacks(t *testing.T) {
	for _, a := range attacks(t) {
		t.Run(a.Why, func(t *testing.T) {
			for _, target := range a.URLs {
				if got := realm.IsGotoAllowed(a.Patterns, target); got != a.Allowed {
					t.Errorf("IsGotoAllowed(%q, %q) = %v", a.Patterns, target, got)
				}
			}
		})
	}
}

// browser parses URLs according to the WHATWG standard, as browsers do. It uses the URL class of Node.js.
type browser struct {
	in  io.Writer
	out *bufio.Reader
}

// location is a target URL as a browser resolves it on a page.
type location struct {
	OK                                   bool
	Origin, Protocol, Hostname, Port     string
	Username, Password, Pathname, Search string
}

const readURLs = `
require("readline").createInterface({input: process.stdin}).on("line", line => {
  const [target, base] = JSON.parse(line)
  let out = {OK: false}
  try {
    const u = new URL(target, base)
    out = {OK: true}
    for (const part of ["origin", "protocol", "hostname", "port", "username", "password", "pathname", "search"])
      out[part] = u[part]
  } catch {}
  console.log(JSON.stringify(out))
})`

func newBrowser(t testing.TB) *browser {
	t.Helper()
	node := testenv.Program(t, "node")
	c := exec.Command(node, "-e", readURLs) //nolint:noctx // the process exits when its input is closed
	in, err := c.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := in.Close(); err != nil {
			t.Error(err)
		}
		if err := c.Wait(); err != nil {
			t.Error(err)
		}
	})
	return &browser{in, bufio.NewReader(out)}
}

func (b *browser) read(target, base string) (location, error) {
	line, err := json.Marshal([]string{target, base})
	if err != nil {
		return location{}, err
	}
	if _, err := b.in.Write(append(line, '\n')); err != nil {
		return location{}, err
	}
	answer, err := b.out.ReadBytes('\n')
	if err != nil {
		return location{}, err
	}
	var l location
	return l, json.Unmarshal(answer, &l)
}

// pages are the URLs that a browser may be on when it is redirected.
var pages = [...]string{"https://site.example/am/XUI/?realm=/", "http://site.example:8080/am", "https://site.example"} //nolint:gochecknoglobals // constants

// check returns an error if realm.IsGotoAllowed allows a target that is unsafe in a browser.
func (b *browser) check(patterns []string, target string) error {
	if !realm.IsGotoAllowed(patterns, target) {
		return nil
	}
	within := realm.IsGotoAllowed(nil, target)
	for _, page := range pages {
		site, err := b.read(page, page)
		if err != nil {
			return err
		}
		readings := []string{target}
		if within { // pages and proxies may decode the target, and applications may append it to their origin
			readings = append(readings, decoded(target), decoded(decoded(target)), site.Origin+target, site.Origin+decoded(target))
		}
		for i, text := range readings {
			l, err := b.read(text, page)
			switch {
			case err != nil:
				return err
			case !l.OK && i > 0: // an invalid URL causes no redirect
			case !l.OK && within:
				return fmt.Errorf("%q cannot be read on %s", text, page)
			case l.Username != "" || l.Password != "":
				return fmt.Errorf("%q names a user", text)
			case within && l.Origin != site.Origin:
				return fmt.Errorf("%q leads from %s to %s", text, page, l.Origin)
			case !within && l.OK && !listed(patterns, l):
				return fmt.Errorf("%q leads to %+v, which is none of %q", text, l, patterns)
			}
		}
	}
	return nil
}

// decoded percent-decodes the path of a URL leniently: an invalid escape is left unchanged.
func decoded(text string) string {
	end := strings.IndexAny(text, "?#")
	if end < 0 {
		end = len(text)
	}
	path := escape.ReplaceAllStringFunc(text[:end], func(e string) string {
		c, err := url.PathUnescape(e)
		if err != nil {
			return e
		}
		return c
	})
	return path + text[end:]
}

var escape = regexp.MustCompile(`%[0-9a-fA-F]{2}`)

// listed reports whether a location matches one of the patterns. It is independent of the implementation under
// test: it matches the scheme, host, port, path and query with one regular expression each.
func listed(patterns []string, l location) bool {
	if l.Port == "" {
		l.Port = map[string]string{"http:": "80", "https:": "443"}[l.Protocol]
	}
	for _, p := range patterns {
		m := regexp.MustCompile(`^([^:]+:)//(\[[^\]]*\]|[^:/?]*)(?::([^/?]*))?([^?]*)(.*)$`).FindStringSubmatch(p)
		if m == nil {
			continue
		}
		if m[3] == "" {
			m[3] = map[string]string{"http:": "80", "https:": "443"}[m[1]]
		}
		if m[4] == "" {
			m[4] = "/"
		}
		query := l.Search
		if m[5] == "?*" && query == "" {
			query = "?" // browsers report an empty query without its question mark
		}
		fits := true
		for i, text := range []string{l.Protocol, l.Hostname, l.Port, l.Pathname, query} {
			expr := strings.ReplaceAll(regexp.QuoteMeta(m[i+1]), `-\*-`, `[^/]*`)
			expr = strings.ReplaceAll(expr, `\*`, `.*`)
			fits = fits && regexp.MustCompile(`^(?s:`+expr+`)$`).MatchString(text)
		}
		if fits {
			return true
		}
	}
	return false
}

// Every allowed target, as browsers parse it, leads to this site or to a URL that matches a pattern.
func TestAllowedGotoIsSafeAsBrowsersParseIt(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	b := newBrowser(t)
	allowed := 0
	for _, a := range attacks(t) {
		for _, target := range a.URLs {
			if realm.IsGotoAllowed(a.Patterns, target) {
				allowed++
			}
			if err := b.check(a.Patterns, target); err != nil {
				t.Errorf("%s: %v", a.Why, err)
			}
		}
	}
	if allowed < 30 {
		t.Errorf("only %d targets were allowed, too few for a meaningful test", allowed)
	}
}

func FuzzGotoAsBrowsersRead(f *testing.F) {
	for _, a := range attacks(f) {
		for _, target := range a.URLs {
			f.Add(target)
		}
	}
	b := newBrowser(f)
	patterns := []string{
		"https://app.example.com:443/*", "https://app.example.com/a/*?*", "https://*.example.org/*",
		"http*://*:8443/one/-*-/two", "https://[2001:db8::1]/*", "https://10.1.*/*",
	}
	f.Fuzz(func(t *testing.T, target string) {
		if err := b.check(patterns, target); err != nil {
			t.Fatal(err)
		}
	})
}
