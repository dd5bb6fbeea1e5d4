package urlmatch

import (
	"errors"
	"fmt"
	"regexp"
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
	r, err := Parse(origin + target)
	if err != nil {
		return Visit{}, err
	}
	path, _, _ := strings.Cut(target, "?")
	readings, ambiguity, err := readLoosely(path)
	if err != nil {
		return Visit{}, err
	}
	if ambiguity != "" && !allowsAmbiguous {
		return Visit{}, fmt.Errorf("%w, because it has %s", ErrAmbiguous, ambiguity)
	}
	v := Visit{Resources: []Resource{r}}
	for _, reading := range readings {
		for _, stillEncoded := range [...]string{"/?#", ""} {
			other := r
			if other.path = cleanPath(foldCase(decode(reading, stillEncoded, false))); !slices.Contains(v.Resources, other) {
				v.Resources = append(v.Resources, other)
			}
		}
	}
	for _, method := range methods {
		v.addMethod(method)
	}
	if !strings.Contains(r.query, "method") {
		return v, nil
	}
	for parameter := range strings.FieldsFuncSeq(r.query, func(c rune) bool { return c == '?' || c == '&' || c == ';' }) {
		name, value, _ := strings.Cut(parameter, "=")
		name = name[:strings.IndexAny(name+"[", "[\x00")]                               // an array, or the end of a string in C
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

// The limits of a path: its layers of percent-encoding, and the ways to read it.
const (
	maxDecodings = 3
	maxReadings  = 32
)

// readLoosely returns every way in which servers can read a path that is not plain. They take the same steps in
// different orders: servlet containers, for example, remove matrix parameters before they decode. ambiguity names what
// only some servers read in another way. The error is for a path that no browser sends.
func readLoosely(path string) (readings []string, ambiguity string, err error) {
	if isPlain(path) {
		return nil, "", nil
	}
	if ambiguity, err = findAmbiguity(path); err != nil {
		return nil, "", err
	}
	readings = []string{path}
	for i := 0; i < len(readings); i++ {
		for segment := range strings.SplitSeq(readings[i], "/") {
			if name := strings.TrimRight(segment, " "); name == "." || name == ".." {
				return nil, "", errors.New("the path has a dot segment")
			}
		}
		for _, next := range nextReadings(readings[i]) {
			if !slices.Contains(readings, next) {
				readings = append(readings, next)
			}
		}
		if len(readings) > maxReadings {
			return nil, "", errors.New("the path can be read in too many ways")
		}
	}
	return readings, ambiguity, nil
}

// nextReadings returns the result of each step that some server applies to a path.
func nextReadings(path string) []string {
	withoutHost := path
	if rest, hasHost := strings.CutPrefix(path, "//"); hasHost { // as a URL parser reads it
		_, rest, _ = strings.Cut(strings.TrimLeft(rest, "/"), "/")
		withoutHost = "/" + rest
	}
	return []string{
		Unescape(path), norm.NFKC.String(path), strings.ReplaceAll(path, `\`, "/"), withoutHost,
		mapSegments(path, func(s string) string { return s[:strings.IndexByte(s+";", ';')] }),
		trimSegments(path),
		path[:strings.IndexAny(path+"?", "?#\x00")],
		strings.Join(strings.FieldsFunc(path, unicode.IsControl), ""),
	}
}

// trimSegments removes trailing dots and spaces, as Windows does.
func trimSegments(path string) string {
	return mapSegments(path, func(s string) string { return strings.TrimRight(s, ". ") })
}

func mapSegments(path string, change func(string) string) string {
	segments := strings.Split(path, "/")
	for i, segment := range segments {
		segments[i] = change(segment)
	}
	return strings.Join(segments, "/")
}

// windowsSpelling matches what only IIS reads as another path, such as "/admin::$DATA".
var windowsSpelling = regexp.MustCompile(`(?i)%u[0-9a-f]{4}|:\$`)

// findAmbiguity returns the ambiguity and the errors of readLoosely that need no list of readings.
func findAmbiguity(path string) (string, error) {
	once := Unescape(path)
	decoded := once
	for layers := 1; Unescape(decoded) != decoded; layers++ {
		if layers == maxDecodings {
			return "", errors.New("the path has too many layers of percent-encoding")
		}
		decoded = Unescape(decoded)
	}
	switch {
	case strings.ContainsFunc(once, unicode.IsControl) || strings.Contains(strings.ToLower(path), "%u"):
		return "", errors.New("the path has a control character or a %u escape")
	case windowsSpelling.MatchString(decoded):
		return "", errors.New("the path has an encoded %u escape, or names an NTFS stream")
	case strings.Count(decoded, "/") != strings.Count(path, "/"):
		return "an encoded slash", nil
	case strings.Contains(decoded, `\`):
		return "a backslash", nil
	case strings.Contains(decoded, ";"):
		return "a semicolon", nil
	case !utf8.ValidString(once):
		return "invalid UTF-8", nil
	case trimSegments(once) != once:
		return "a segment that ends with a dot or a space", nil
	}
	return "", nil
}

// isPlain reports whether readLoosely has nothing to do, as for most paths.
func isPlain(path string) bool {
	for i, c := range []byte(path) {
		if c <= ' ' || c > '~' || c == '%' || c == ';' || c == '$' || c == '\\' || c == '.' && (i == len(path)-1 || path[i+1] == '/') {
			return false
		}
	}
	return true
}
