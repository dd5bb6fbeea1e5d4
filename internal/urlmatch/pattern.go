package urlmatch

import (
	"errors"
	"fmt"
	"strings"
)

// maxPatternBytes limits the length of a pattern.
const maxPatternBytes = 2000

// Pattern matches resources. Each part of a URL has its own Glob, so a wildcard in the host never matches the path.
type Pattern struct {
	globs Resource
	// anyOrigin and anyQuery are true if the pattern ignores those parts of a resource.
	anyOrigin, anyQuery bool
}

// ParsePattern parses one of PingAM's resource patterns, and normalizes it as Parse does.
func ParsePattern(text string) (Pattern, error) {
	p := Pattern{globs: split(text), anyOrigin: text == "*"}
	g := &p.globs
	hasPort := g.port != ""
	switch {
	case text == "" || len(text) > maxPatternBytes:
		return p, fmt.Errorf("a pattern must have 1 to %d bytes", maxPatternBytes)
	case strings.Contains(g.path, segmentWildcard) && strings.Contains(strings.ReplaceAll(g.path, segmentWildcard, "/"), "*"):
		return p, fmt.Errorf("the pattern %.200q mixes the wildcards * and -*-", text)
	case !g.normalizePort() && !strings.Contains(g.port, "*") && DefaultPort(g.scheme) != "":
		return p, fmt.Errorf("the port of the pattern %.200q is not a number", text)
	case !hasPort && g.scheme == "http*":
		g.port = "*"
	}
	if !hasPort && g.path == "" && strings.HasSuffix(g.host, "*") { // as in "door://*"
		g.path = "/*"
	}
	g.normalize(true)
	p.anyQuery = g.scheme == "" && g.query == "" && strings.HasSuffix(g.path, "*")
	return p, nil
}

// ParseSubtree returns the patterns for a path and everything below it, on any host and with any query. So "/admin",
// "/admin/" and "/admin/*" mean the same.
func ParseSubtree(path string) ([]Pattern, error) {
	if !strings.HasPrefix(path, "/") || strings.ContainsAny(path, "?#") {
		return nil, errors.New("must start with a slash, as in /admin/*, and have no host or query")
	}
	if _, _, err := readLoosely(path); err != nil || strings.TrimSpace(path) != path || strings.Contains(Unescape(path), "//") {
		return nil, errors.New("must have no empty segment, dot segment or control character, and must not end with a space")
	}
	if directory := strings.TrimRight(path, "*"); strings.HasSuffix(directory, "/") {
		path = directory
	}
	p, err := ParsePattern(strings.TrimSuffix(path, "/") + "/")
	if err != nil {
		return nil, err
	}
	p.anyOrigin = true
	p.anyQuery = true
	self := p
	self.globs.path = strings.TrimSuffix(p.globs.path, "/")
	p.globs.path += "*"
	return []Pattern{self, p}, nil
}

// Matches reports whether r matches the pattern. A pattern without a port requires the default port of r's scheme.
func (p Pattern) Matches(r Resource) bool {
	g := &p.globs
	if !p.anyOrigin {
		port := g.port
		if port == "" {
			port = DefaultPort(r.scheme)
		}
		if (g.scheme == "") != (r.scheme == "") || !Glob(g.scheme, r.scheme) || !Glob(g.host, r.host) || !Glob(port, r.port) {
			return false
		}
	}
	if !p.anyQuery && !Glob(g.query, r.query) {
		return false
	}
	return Glob(g.path, r.path) || strings.HasSuffix(g.path, segmentWildcard) && Glob(g.path, strings.TrimSuffix(r.path, "/"))
}

// Covers reports whether another pattern is a special case of p, as "https://a.example/x/*" is of "*://*:*/*".
func (p Pattern) Covers(other Pattern) bool { return p == other || p.Matches(other.globs) }

// NeedsQuery reports whether the pattern matches only resources with a query, whatever that is.
func (p Pattern) NeedsQuery() bool { return p.globs.query == "?*" }

// ExcludesQuery reports whether the pattern is for web URLs, and matches none that has a query.
func (p Pattern) ExcludesQuery() bool {
	return p.globs.query == "" && (Glob(p.globs.scheme, "http") || Glob(p.globs.scheme, "https"))
}

// WithAnyQuery returns the pattern with "?*" as its query.
func (p Pattern) WithAnyQuery() Pattern {
	p.globs.query = "?*"
	return p
}
