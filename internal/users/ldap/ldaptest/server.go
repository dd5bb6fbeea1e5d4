// Package ldaptest runs an LDAP server inside a test's process.
package ldaptest

import (
	"cmp"
	"encoding/base64"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"
)

// Server is an in-memory LDAP server. It has no TLS, schema, access rules, lockout or paging.
type Server struct {
	Addr string // host and port

	mu      sync.Mutex
	entries map[string]*ldap.Entry // by DN
	down    bool
}

// Start starts a server without entries, which runs until the test ends.
func Start(t testing.TB) *Server {
	s := &Server{entries: map[string]*ldap.Entry{}}
	s.Addr = Listen(t, s.serve)
	return s
}

// Add stores the entries of an LDIF text.
func (s *Server) Add(t testing.TB, ldif string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var dn string
	for line := range strings.Lines(ldif) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), ": "); {
		case name == "dn":
			dn = value
			s.entries[dn] = &ldap.Entry{DN: dn}
		case strings.HasSuffix(name, ":"):
			decoded, err := base64.StdEncoding.DecodeString(value)
			if err != nil {
				t.Fatal(err)
			}
			addValue(s.entries[dn], strings.TrimSuffix(name, ":"), string(decoded))
		case name == "objectClass" && value == "inetOrgPerson":
			addValue(s.entries[dn], name, value)
			addValue(s.entries[dn], name, "person") // a superclass, which slapd knows from its schema
		case name != "":
			addValue(s.entries[dn], name, value)
		}
	}
}

// Set replaces the values of an entry's attribute. Without values, it removes the attribute.
func (s *Server) Set(dn, attribute string, values ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	SetValues(s.entries[dn], attribute, values...)
}

// Delete removes an entry.
func (s *Server) Delete(dn string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.entries, dn)
}

// SetDown makes the server close each connection instead of responding. It keeps its port, which another
// process could otherwise take.
func (s *Server) SetDown(down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = down
}

func (s *Server) serve(c net.Conn) {
	var boundDN string
	Serve(c, func(request *ber.Packet, reply ReplyFunc) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.down {
			_ = c.Close()
			return
		}
		switch request.Tag {
		case ldap.ApplicationBindRequest:
			boundDN = s.bind(request, reply)
		case ldap.ApplicationSearchRequest:
			reply(EncodeResult(ldap.ApplicationSearchResultDone, s.search(request, reply), ""))
		case ldap.ApplicationAddRequest:
			s.addGroup(request)
			reply(EncodeResult(ldap.ApplicationAddResponse, ldap.LDAPResultSuccess, ""))
		case ldap.ApplicationModifyRequest:
			s.replaceAttributes(request)
			reply(EncodeResult(ldap.ApplicationModifyResponse, ldap.LDAPResultSuccess, ""))
		case ldap.ApplicationExtendedRequest:
			reply(EncodeResult(ldap.ApplicationExtendedResponse, s.modifyPassword(request, boundDN), ""))
		case ldap.ApplicationCompareRequest:
			reply(EncodeResult(ldap.ApplicationCompareResponse, ldap.LDAPResultUndefinedAttributeType, ""))
		default:
			_ = c.Close()
		}
	})
}

// bind responds to a simple bind, and returns the authenticated DN or "".
func (s *Server) bind(request *ber.Packet, reply ReplyFunc) string {
	e := s.entries[childString(request, 1)]
	password := childString(request, 2)
	accepted := EncodeResult(ldap.ApplicationBindResponse, ldap.LDAPResultSuccess, "")
	refused := EncodeResult(ldap.ApplicationBindResponse, ldap.LDAPResultInvalidCredentials, "")
	switch {
	case e == nil || !slices.Contains(e.GetAttributeValues("userPassword"), password):
		reply(refused)
		return ""
	case strings.HasPrefix(e.GetAttributeValue("pwdPolicySubentry"), "cn=brief,"): // passwords expire after a second
		reply(refused, encodePolicyError(ldap.BeheraPasswordExpired))
		return ""
	case e.GetAttributeValue("pwdReset") == "TRUE":
		reply(accepted, encodePolicyError(ldap.BeheraChangeAfterReset))
	default:
		reply(accepted)
	}
	return e.DN
}

// search sends the matching entries, and returns the result code.
func (s *Server) search(request *ber.Packet, reply ReplyFunc) uint16 {
	base := childString(request, 0)
	subtree := request.Children[1].Value != int64(ldap.ScopeBaseObject)
	sizeLimit := request.Children[3].Value
	filter := request.Children[6]
	attributes := childStrings(request.Children[7])
	var sent int64
	for dn, e := range s.entries {
		inScope := dn == base || subtree && strings.HasSuffix(dn, ","+base)
		if !inScope || !matchesFilter(e, filter) {
			continue
		}
		if sent > 0 && sent == sizeLimit {
			return ldap.LDAPResultSizeLimitExceeded
		}
		reply(EncodeEntry(e, attributes))
		sent++
	}
	return ldap.LDAPResultSuccess
}

// addGroup only updates the group's members, as slapd's memberof overlay does.
func (s *Server) addGroup(request *ber.Packet) {
	for _, attribute := range request.Children[1].Children {
		if childString(attribute, 0) == "member" {
			for _, dn := range childStrings(attribute.Children[1]) {
				addValue(s.entries[dn], "memberOf", childString(request, 0))
			}
		}
	}
}

// replaceAttributes treats each change of a modify request as a replacement.
func (s *Server) replaceAttributes(request *ber.Packet) {
	e := s.entries[childString(request, 0)]
	for _, change := range request.Children[1].Children {
		attribute := change.Children[1]
		SetValues(e, childString(attribute, 0), childStrings(attribute.Children[1])...)
	}
}

// modifyPassword performs the Password Modify operation (RFC 3062), and returns the result code.
func (s *Server) modifyPassword(request *ber.Packet, boundDN string) uint16 {
	const (
		userTag        = 0
		newPasswordTag = 2
		minLength      = 8 // pwdMinLength in users.ldif
	)
	fields := map[ber.Tag]string{}
	for _, field := range ber.DecodePacket(request.Children[1].Data.Bytes()).Children {
		fields[field.Tag] = field.Data.String()
	}
	switch {
	case boundDN == "":
		return ldap.LDAPResultStrongAuthRequired
	case len(fields[newPasswordTag]) < minLength:
		return ldap.LDAPResultConstraintViolation
	}
	e := s.entries[cmp.Or(fields[userTag], boundDN)]
	SetValues(e, "userPassword", fields[newPasswordTag])
	SetValues(e, "pwdReset")
	return ldap.LDAPResultSuccess
}

// matchesFilter evaluates a search filter, ignoring case.
func matchesFilter(e *ldap.Entry, filter *ber.Packet) bool {
	switch filter.Tag {
	case ldap.FilterAnd:
		return !slices.ContainsFunc(filter.Children, func(f *ber.Packet) bool { return !matchesFilter(e, f) })
	case ldap.FilterOr:
		return slices.ContainsFunc(filter.Children, func(f *ber.Packet) bool { return matchesFilter(e, f) })
	case ldap.FilterNot:
		return !matchesFilter(e, filter.Children[0])
	case ldap.FilterPresent:
		return len(e.GetEqualFoldAttributeValues(filter.Data.String())) > 0
	case ldap.FilterEqualityMatch:
		return containsFold(e.GetEqualFoldAttributeValues(childString(filter, 0)), strings.TrimSpace(childString(filter, 1)))
	case ldap.FilterSubstrings:
		parts := map[ber.Tag]string{}
		for _, part := range filter.Children[1].Children {
			parts[part.Tag] += regexp.QuoteMeta(part.Data.String())
			if part.Tag == ldap.FilterSubstringsAny {
				parts[part.Tag] += ".*"
			}
		}
		pattern := "(?i)^" + parts[ldap.FilterSubstringsInitial] + ".*" + parts[ldap.FilterSubstringsAny] + parts[ldap.FilterSubstringsFinal] + "$"
		return slices.ContainsFunc(e.GetEqualFoldAttributeValues(childString(filter, 0)), regexp.MustCompile(pattern).MatchString)
	default:
		return false
	}
}

// encodePolicyError returns a list of controls that holds a password policy response with the given error.
func encodePolicyError(code int64) *ber.Packet {
	value := berSequence(ber.NewInteger(ber.ClassContext, ber.TypePrimitive, 1, code, "error"))
	control := berSequence(berString(ldap.ControlTypeBeheraPasswordPolicy), berString(string(value.Bytes())))
	return berConstructed(ber.ClassContext, 0, control)
}

func addValue(e *ldap.Entry, name, value string) {
	SetValues(e, name, append(e.GetEqualFoldAttributeValues(name), value)...)
}

func childString(p *ber.Packet, i int) string { return p.Children[i].Data.String() }

func childStrings(p *ber.Packet) (all []string) {
	for i := range p.Children {
		all = append(all, childString(p, i))
	}
	return all
}
