package grant

import (
	"strings"
	"time"
)

// Resources returns the resources (RFC 8707) to which the grant is restricted, or nil if the client
// requested none.
func (g Grant) Resources() []string {
	if g.Audience == "" {
		return nil
	}
	return strings.Split(g.Audience, "\n")
}

// SetResources restricts the grant to resources, which must not contain newlines.
func (g *Grant) SetResources(resources []string) { g.Audience = strings.Join(resources, "\n") }

// SealJWTReference encrypts g for embedding in a JWT access token, and returns the times that the
// JWT must state. The result has the kind JWTReference and is counted as an access token.
func (s *Service) SealJWTReference(g Grant, lifetime time.Duration) (reference string, issued, expires time.Time) {
	s.counters.issued[Access].Add(1)
	issued, expires = s.validityPeriod(lifetime)
	return s.config.Keys().seal(Token{Grant: g, Kind: JWTReference, Issued: issued, Expires: expires}), issued, expires
}
