package realm

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// ClaimMapping gives an application a claim whose value comes from the user's account.
type ClaimMapping struct {
	Claim string
	// Source is the name of a profile attribute, or one of the Source constants.
	Source string
	// IsList is true if the claim has all values of the source. Otherwise it has the first.
	IsList bool
}

// The sources of claims that are not profile attributes.
const (
	SourceUsername = "username"
	SourceID       = "id"
	SourceGroups   = "groups"
)

// Claims that have rules of their own.
const (
	ClaimGroups        = "groups"
	ClaimEmailVerified = "email_verified"
	// ClaimGrant holds the encrypted grant of a JWT access token.
	ClaimGrant = "sojournGrant"
)

const (
	listSuffix           = "[]"
	maxClaimMappingBytes = 300
	maxClaimMappings     = 50
)

// ParseClaimMappings parses entries of the form "claim=source", or "claim=source[]" for a list.
func ParseClaimMappings(entries []string) (mappings []ClaimMapping, _ error) {
	if len(entries) > maxClaimMappings {
		return nil, fmt.Errorf("at most %d claims can be mapped", maxClaimMappings)
	}
	for _, entry := range entries {
		m, err := parseClaimMapping(entry)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(mappings, func(other ClaimMapping) bool { return other.Claim == m.Claim }) {
			return nil, fmt.Errorf("the claim %q is mapped twice", m.Claim)
		}
		mappings = append(mappings, m)
	}
	return mappings, nil
}

func parseClaimMapping(entry string) (m ClaimMapping, _ error) {
	separator := strings.LastIndexByte(entry, '=') // a claim's name can be a URL with a query
	m.Claim = strings.TrimSpace(entry[:max(separator, 0)])
	m.Source, m.IsList = strings.CutSuffix(strings.TrimSpace(entry[separator+1:]), listSuffix)
	m.IsList = m.IsList || m.Source == SourceGroups || m.Claim == ClaimGroups
	isInvalid := func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) || r == '[' || r == ']' }
	switch {
	case m.Claim == "" || m.Source == "" || len(entry) > maxClaimMappingBytes || strings.ContainsFunc(m.Claim+m.Source, isInvalid):
		return m, fmt.Errorf("%.80q is not a claim and an attribute without spaces, such as department=departmentNumber", entry)
	case IsProtocolClaim(m.Claim) || isAssurance(m.Claim):
		return m, fmt.Errorf("only Sojourn can set the claim %q", m.Claim)
	case IsCredentialAttribute(m.Source):
		return m, fmt.Errorf("the attribute %q holds credentials, which no application may receive", m.Source)
	}
	return m, nil
}

// isAssurance reports whether applications read a claim as a statement of the server, and not as data about the user.
func isAssurance(claim string) bool {
	return slices.Contains([]string{ClaimEmailVerified, "phone_number_verified", "act", "may_act", "s_hash", "_claim_names", "_claim_sources"}, strings.ToLower(claim))
}

// String returns the entry that ParseClaimMappings reads.
func (m ClaimMapping) String() string {
	if m.IsList && m.Source != SourceGroups {
		return m.Claim + "=" + m.Source + listSuffix
	}
	return m.Claim + "=" + m.Source
}

// FormatClaimMappings is the inverse of ParseClaimMappings. The result is never nil.
func FormatClaimMappings(mappings []ClaimMapping) []string {
	entries := make([]string, len(mappings))
	for i, m := range mappings {
		entries[i] = m.String()
	}
	return entries
}

// IsProtocolClaim reports whether only the server may set the named claim of an ID token or an access
// token. It compares names as Go's JSON decoder does, which ignores case and reads "ſ" as "s".
func IsProtocolClaim(name string) bool {
	return slices.ContainsFunc([]string{
		"iss", "sub", "aud", "exp", "iat", "nbf", "jti", "client_id", "azp", "scope", "auth_time", "acr", "amr", "cnf", "sid", "events",
		"nonce", "at_hash", "c_hash", "tokenName", "tokenType", "realm", "authGrantId", "grant_type", "subname", "subid", ClaimGrant,
	}, func(reserved string) bool { return strings.EqualFold(reserved, name) })
}
