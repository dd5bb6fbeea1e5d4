package urlmatch

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// MaxBytes limits the length of a resource, and with it the cost of a match.
const MaxBytes = 16 << 10

// Resource is a normalized URL, path or other name. Spellings of the same resource give equal values.
type Resource struct {
	// The scheme is empty unless the resource is a URL. The query includes its "?".
	scheme, host, port, path, query string
}

// Parse normalizes a resource. It adds the default port, decodes percent escapes, merges slashes, resolves dot
// segments, sorts the query, folds case, and drops user info and the fragment.
func Parse(text string) (Resource, error) {
	if len(text) > MaxBytes {
		return Resource{}, fmt.Errorf("the resource is longer than %d bytes", MaxBytes)
	}
	r := split(text)
	if !r.normalizePort() {
		return Resource{}, fmt.Errorf("the port of %.200q is not a number", text)
	}
	r.normalize(false)
	return r, nil
}

// WithoutTrailingSlash returns r without the slash that ends its path, unless that is the whole path.
func (r Resource) WithoutTrailingSlash() Resource {
	r.path = cmp.Or(strings.TrimSuffix(r.path, "/"), r.path)
	return r
}

// split cuts a resource or pattern into its parts, of which only the scheme and host are normalized.
func split(text string) (r Resource) {
	scheme, rest, isURL := strings.Cut(text, "://")
	isURL = isURL && scheme != "" && !strings.ContainsAny(scheme, "/?#")
	if !isURL {
		rest = text
	}
	if isURL || strings.HasPrefix(text, "/") {
		rest, _, _ = strings.Cut(rest, "#")
	}
	if i := strings.IndexByte(rest, '?'); i >= 0 {
		r.query = rest[i:]
		rest = rest[:i]
	}
	if !isURL {
		r.path = rest
		return r
	}
	authority, _, _ := strings.Cut(rest, "/")
	r.scheme = strings.ToLower(scheme)
	r.path = rest[len(authority):]
	authority = authority[strings.LastIndexByte(authority, '@')+1:]
	if i := strings.LastIndexByte(authority, ':'); i > strings.LastIndexByte(authority, ']') {
		r.port = authority[i+1:]
		authority = authority[:i]
	}
	r.host = strings.TrimRight(strings.ToLower(authority), ".")
	return r
}

// normalizePort adds the default port or removes leading zeros. It returns false if the port is not a number.
func (r *Resource) normalizePort() bool {
	if r.port == "" {
		r.port = DefaultPort(r.scheme)
		return true
	}
	number, err := strconv.ParseUint(r.port, 10, 16)
	if err == nil && r.port[0] == '0' {
		r.port = strconv.FormatUint(number, 10)
	}
	return err == nil
}

// DefaultPort returns the port of the schemes http and https, and "" for any other.
func DefaultPort(scheme string) string {
	switch scheme {
	case "http":
		return "80"
	case "https":
		return "443"
	}
	return ""
}

// normalize rewrites the path and the query. If isPattern is true, an unencoded "*" stays a wildcard.
func (r *Resource) normalize(isPattern bool) {
	if r.scheme != "" {
		r.path = cmp.Or(r.path, "/")
	}
	r.path = cleanPath(foldCase(decode(r.path, "/?#", isPattern)))
	r.query = foldCase(decode(strings.ReplaceAll(r.query, "+", " "), "&=+#", isPattern))
	if !strings.Contains(r.query, "&") {
		return
	}
	parameters := strings.Split(r.query[1:], "&")
	slices.SortFunc(parameters, func(a, b string) int {
		nameA, _, _ := strings.Cut(a, "=")
		nameB, _, _ := strings.Cut(b, "=")
		return cmp.Or(strings.Compare(nameA, nameB), strings.Compare(a, b))
	})
	r.query = "?" + strings.Join(parameters, "&")
}

// decode decodes the percent escapes of all bytes but the given separators. It encodes "%" and "*", except for
// the wildcards of a pattern.
func decode(s, separators string, isPattern bool) string {
	if !strings.Contains(s, "%") && !strings.Contains(s, "*") {
		return s
	}
	out := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		c, isEscape := escapeAt(s, i)
		if isEscape {
			i += 2
		}
		if c == '%' || c == '*' && (isEscape || !isPattern) || isEscape && strings.IndexByte(separators, c) >= 0 {
			out = hex.AppendEncode(append(out, '%'), []byte{c})
		} else {
			out = append(out, c)
		}
	}
	return string(out)
}

// escapeAt returns the byte that a percent escape at s[i] stands for, or else s[i].
func escapeAt(s string, i int) (c byte, isEscape bool) {
	if s[i] == '%' && i+2 < len(s) {
		if value, err := strconv.ParseUint(s[i+1:i+3], 16, 8); err == nil {
			return byte(value), true
		}
	}
	return s[i], false
}

// Unescape decodes the valid percent escapes in s and leaves invalid ones unchanged, as browsers do.
func Unescape(s string) string {
	if !strings.Contains(s, "%") {
		return s
	}
	out := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		c, isEscape := escapeAt(s, i)
		if isEscape {
			i += 2
		}
		out = append(out, c)
	}
	return string(out)
}

// foldCase returns s in lower case. It also folds letters that only have a common upper case, such as "ı" and "i".
func foldCase(s string) string {
	for _, c := range []byte(s) {
		if c >= utf8.RuneSelf {
			return strings.ToLower(strings.ToUpper(s))
		}
	}
	return strings.ToLower(s)
}

// cleanPath merges slashes and resolves dot segments in a path that starts with a slash. A trailing slash stays.
func cleanPath(p string) string {
	if !strings.HasPrefix(p, "/") || !strings.Contains(p, "//") && !strings.Contains(p, "/.") {
		return p
	}
	cleaned := path.Clean(p)
	if last := p[strings.LastIndexByte(p, '/')+1:]; cleaned != "/" && (last == "" || last == "." || last == "..") {
		return cleaned + "/"
	}
	return cleaned
}
