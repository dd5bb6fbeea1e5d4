package api

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"sojourn/internal/realm"
)

// version is a resource or protocol version. The zero value means unspecified.
type version struct{ major, minor uint16 }

// maxProtocol is the highest supported version of PingAM's Common REST (CREST) protocol.
var maxProtocol = version{2, 2} //nolint:gochecknoglobals // Go has no struct constants

// supportedVersion is a resource version with its precomputed Content-API-Version header.
type supportedVersion struct {
	version
	header []string
}

// versions are the resource versions of an endpoint: the highest minor of each
// major, oldest first.
type versions []supportedVersion

// PolicyVersions returns the versions of the endpoint for policies, to which two modules add operations.
func PolicyVersions() []string { return []string{"1.0", "2.1"} }

// newVersions parses an endpoint's version strings, such as "2.1", and precomputes their response
// headers.
func newVersions(names []string) (versions, error) {
	list := make(versions, len(names))
	for i, s := range names {
		v, ok := parseVersion(s)
		if !ok {
			return nil, fmt.Errorf("api: %q is not a version", s)
		}
		list[i] = supportedVersion{v, []string{"resource=" + s}}
	}
	return list, nil
}

// negotiateVersion selects the resource version from the Accept-API-Version header and stores it in
// r. Minor versions are backward compatible, so version 2.1 serves a request for 2.0, as in PingAM.
func (r *Request) negotiateVersion(supported versions) error {
	if len(supported) == 0 {
		return nil
	}
	// Start with the latest version, so that an error in the negotiation below is sent in that
	// version's format.
	r.setVersion(supported[len(supported)-1])
	requested, err := parseAcceptVersion(r.HTTP.Header["Accept-Api-Version"])
	if err != nil {
		return err
	}
	if requested == (version{}) {
		switch r.globalSettings().DefaultVersion {
		case realm.VersionNone:
			return BadRequest("No requested version specified and behavior set to NONE.")
		case realm.VersionOldest:
			r.setVersion(supported[0])
		case realm.VersionLatest:
		}
		return nil
	}
	for _, s := range supported {
		if s.major == requested.major && requested.minor <= s.minor {
			r.setVersion(s)
			return nil
		}
	}
	return Error{
		Status:  http.StatusNotFound,
		Message: `Accept-API-Version: Requested version "` + requested.String() + `" does not match any routes.`,
	}
}

func (r *Request) setVersion(s supportedVersion) { r.Major, r.versionHeader = s.major, s.header }

func (v version) String() string {
	return strconv.Itoa(int(v.major)) + "." + strconv.Itoa(int(v.minor))
}

// parseAcceptVersion parses the Accept-API-Version header, which has "protocol=" and "resource=" in
// any order. It returns the requested resource version, or zero if the header specifies none.
func parseAcceptVersion(header []string) (version, error) {
	var protocol, resource version
	for _, line := range header {
		for rest := line; rest != ""; {
			var item string
			item, rest, _ = strings.Cut(rest, ",")
			name, s, ok := strings.Cut(item, "=")
			v, valid := parseVersion(strings.TrimSpace(s))
			if !ok || !valid {
				return version{}, invalidVersionError(item)
			}
			dst := &resource
			switch {
			case strings.EqualFold(strings.TrimSpace(name), "protocol"):
				dst = &protocol
			case !strings.EqualFold(strings.TrimSpace(name), "resource"):
				return version{}, invalidVersionError(item)
			}
			if *dst != (version{}) {
				return version{}, invalidVersionError(line)
			}
			*dst = v
		}
	}
	if protocol.major > maxProtocol.major {
		return version{}, BadRequest("Unsupported major version: " + protocol.String())
	}
	if protocol.minor > maxProtocol.minor {
		return version{}, BadRequest("Unsupported minor version: " + protocol.String())
	}
	return resource, nil
}

func invalidVersionError(s string) error {
	return BadRequest("Accept-API-Version: not a version: " + Shorten(strings.TrimSpace(s)))
}

// parseVersion parses a version such as "2.1" or "2". It rejects 0.0.
func parseVersion(s string) (version, bool) {
	major, minor, dotted := strings.Cut(s, ".")
	if !dotted {
		minor = "0"
	}
	a, okA := parseDigits(major)
	b, okB := parseDigits(minor)
	v := version{a, b}
	return v, okA && okB && v != version{}
}

// parseDigits parses an unsigned decimal number of one to four digits.
func parseDigits(s string) (uint16, bool) {
	if s == "" || len(s) > 4 {
		return 0, false
	}
	var n uint16
	for i := range len(s) {
		d := s[i] - '0'
		if d > 9 {
			return 0, false
		}
		n = n*10 + uint16(d)
	}
	return n, true
}

// Shorten truncates client input to 100 bytes for quoting in an error message.
func Shorten(s string) string { return ShortenTo(s, 100) }

// ShortenTo truncates s to maxBytes and appends an ellipsis if anything was cut.
func ShortenTo(s string, maxBytes int) string {
	if len(s) <= maxBytes {
		return s
	}
	return strings.ToValidUTF8(s[:maxBytes], "") + "…"
}
