package urlmatch

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Visit is an HTTP request to an application behind a reverse proxy. Servers and frameworks read the same request
// differently, so access must be allowed for each combination of its resources and methods.
type Visit struct {
	Resources []Resource
	// Methods are in upper case. The first is that of the request, and the others override it.
	Methods []string
}

// ErrAmbiguous refuses a path that is legitimate for some applications, and leads elsewhere in others.
var ErrAmbiguous = errors.New("the path is ambiguous")

// ParseVisit reads a request. origin is its scheme and host, and target its path and query as they were sent. methods
// holds its method and the values of its method override headers. The error is ErrAmbiguous only if allowsAmbiguous
// is false.
func ParseVisit(origin, target string, methods []string, allowsAmbiguous bool) (Visit, error) {
	if !strings.HasPrefix(target, "/") || strings.HasPrefix(target, "//") || strings.Contains(target, "#") {
		return Visit{}, errors.New("the path does not start with exactly one slash, or has a fragment")
	}
	path, _, _ := strings.Cut(target, "?")
	reading, ambiguity, err := readLoosely(path)
	if err != nil {
		return Visit{}, err
	}
	if ambiguity != "" && !allowsAmbiguous {
		return Visit{}, fmt.Errorf("%w, because it has %s", ErrAmbiguous, ambiguity)
	}
	r, err := Parse(origin + target)
	if err != nil {
		return Visit{}, err
	}
	v := Visit{Resources: []Resource{r}}
	if reading != path {
		other := r
		other.path = cleanPath(foldCase(decode(reading, "", false)))
		if other != r {
			v.Resources = append(v.Resources, other)
		}
	}
	for _, method := range methods {
		v.addMethod(method)
	}
	if !strings.Contains(r.query, "method=") {
		return v, nil
	}
	for parameter := range strings.FieldsFuncSeq(r.query, func(c rune) bool { return c == '?' || c == '&' || c == ';' }) {
		name, value, _ := strings.Cut(parameter, "=")
		if name = strings.TrimLeft(name, " "); name == "_method" || name == ".method" { // PHP reads a dot as an underscore
			v.addMethod(value)
		}
	}
	return v, nil
}

func (v *Visit) addMethod(method string) {
	if method = strings.ToUpper(method); !slices.Contains(v.Methods, method) {
		v.Methods = append(v.Methods, method)
	}
}

// maxDecodings is how many layers of percent-encoding a path may have.
const maxDecodings = 3

// readLoosely returns a path as the most lenient server reads it: fully decoded, in Unicode's compatibility form, with
// slashes for backslashes, and without matrix parameters, trailing dots and spaces, and what follows a decoded "?" or "#".
// ambiguity names what only some servers read in that way. The error is for a path that no browser sends.
func readLoosely(path string) (reading, ambiguity string, err error) {
	if isPlain(path) {
		return path, "", nil
	}
	reading = Unescape(path)
	switch {
	case strings.Count(reading, "/") != strings.Count(path, "/"):
		ambiguity = "an encoded slash"
	case strings.Contains(reading, `\`):
		ambiguity = "a backslash"
	case strings.Contains(reading, ";"):
		ambiguity = "a semicolon"
	case !utf8.ValidString(reading):
		ambiguity = "invalid UTF-8"
	}
	for layers := 1; Unescape(reading) != reading; layers++ {
		if layers == maxDecodings {
			return "", "", errors.New("the path has too many layers of percent-encoding")
		}
		reading = Unescape(reading)
		ambiguity = "double percent-encoding"
	}
	if strings.ContainsFunc(reading, unicode.IsControl) || strings.Contains(strings.ToLower(path), "%u") {
		return "", "", errors.New("the path has a control character or a %u escape")
	}
	segments := strings.Split(strings.ReplaceAll(norm.NFKC.String(reading), `\`, "/"), "/")
	for i, segment := range segments {
		segment, _, _ = strings.Cut(segment, ";")
		segments[i] = strings.TrimRight(segment, ". ")
		if name := strings.TrimRight(segment, " "); name == "." || name == ".." {
			return "", "", errors.New("the path has a dot segment")
		}
		if segments[i] != segment && ambiguity == "" {
			ambiguity = "a segment that ends with a dot or a space"
		}
	}
	reading = strings.Join(segments, "/")
	return reading[:strings.IndexAny(reading+"?", "?#")], ambiguity, nil
}

// isPlain reports whether readLoosely has nothing to do, as for most paths.
func isPlain(path string) bool {
	for i, c := range []byte(path) {
		if c <= ' ' || c > '~' || c == '%' || c == ';' || c == '\\' || c == '.' && (i == len(path)-1 || path[i+1] == '/') {
			return false
		}
	}
	return true
}
