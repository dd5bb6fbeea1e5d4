package policy

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func (c compiler) subject(raw json.RawMessage) (test, error) {
	kind, err := c.typeOf(raw)
	if err != nil {
		return nil, err
	}
	switch kind {
	case "AuthenticatedUsers":
		return decodeFields(raw, func(typed) (test, error) {
			return func(req *Request) result { return result{truth: truthOf(req.hasOwnSession())} }, nil
		})
	case "NONE":
		return constant(no), nil
	case "Identity":
		return decodeFields(raw, c.identities)
	case "JwtClaim":
		return decodeFields(raw, compileClaim)
	case "AND", "OR":
		return decodeFields(raw, c.subjectList)
	case "NOT":
		return decodeFields(raw, c.negatedSubject)
	}
	return nil, fmt.Errorf("the type %.80q is not supported", kind)
}

type subjectListFields struct {
	typed
	Subjects []json.RawMessage
}

func (c compiler) subjectList(f subjectListFields) (test, error) {
	tests, err := compileEach(f.Subjects, c.subject)
	switch {
	case f.Type == "OR":
		return anyOf(tests), err
	case len(f.Subjects) == 0:
		return nil, errors.New("AND needs at least one subject")
	}
	return allOf(tests), err
}

type negatedSubjectFields struct {
	typed
	Subject json.RawMessage
}

func (c compiler) negatedSubject(f negatedSubjectFields) (test, error) {
	t, err := c.subject(f.Subject)
	return not(t), err
}

// Member is a user or a group in a subject of the type Identity.
type Member struct {
	Name    string
	IsGroup bool
	Realm   realm.Name
	// RealmDN is the realm as the subject spells it, with the root suffix of the server that wrote it.
	RealmDN string
}

// ParseMember parses an entry of subjectValues, such as "id=staff,ou=group,o=alpha,ou=services,ou=am-config".
func ParseMember(id string) (m Member, ok bool) {
	if m.Name, m.RealmDN, m.IsGroup = realm.ParseGroupID(id); !m.IsGroup {
		if m.Name, m.RealmDN, ok = realm.ParseUniversalID(id); !ok {
			return m, false
		}
	}
	end := strings.LastIndex(m.RealmDN, ",ou=services") // a root suffix such as "o=example" is no realm
	m.Realm, ok = realm.ParseDN(m.RealmDN[:max(end, 0)])
	return m, ok
}

// Is reports whether both are the same user, or the same group.
func (m Member) Is(other Member) bool {
	if m.IsGroup != other.IsGroup || m.Realm.Key() != other.Realm.Key() {
		return false
	}
	return m.IsGroup && strings.EqualFold(m.Name, other.Name) || !m.IsGroup && identity.SameName(m.Name, other.Name)
}

type identityFields struct {
	typed
	SubjectValues []string
}

// identities is unknown without a session of the policy's realm. Otherwise NOT would admit everybody who presents
// only claims.
func (c compiler) identities(f identityFields) (test, error) {
	members := make([]Member, len(f.SubjectValues))
	for i, id := range f.SubjectValues {
		m, ok := ParseMember(id)
		if !ok {
			return nil, fmt.Errorf("%.200q is not a user or a group, such as id=staff,ou=group,%s", id, c.realm.DN("ou=am-config"))
		}
		if m.Realm.Key() != c.realm.Key() {
			c.otherRealms = append(c.otherRealms, id)
		}
		c.needsAccount = c.needsAccount || m.IsGroup
		members[i] = m
	}
	return func(req *Request) result {
		if !req.hasOwnSession() {
			return result{truth: unknown}
		}
		return result{truth: truthOf(slices.ContainsFunc(members, req.Session.isMember))}
	}, nil
}

func (s *Session) isMember(m Member) bool {
	if m.IsGroup && !s.InGroup(m.Name) || !m.IsGroup && !identity.SameName(m.Name, s.Username) {
		return false
	}
	return m.Realm == s.Realm || m.Realm.Key() == s.Realm.Key()
}

type claimFields struct {
	typed
	ClaimName, ClaimValue string
}

func compileClaim(f claimFields) (test, error) {
	if f.ClaimName == "" {
		return nil, errors.New("JwtClaim needs a claimName")
	}
	return func(req *Request) result {
		if len(req.Claims) == 0 {
			return result{truth: unknown}
		}
		return result{truth: truthOf(slices.Contains(req.Claims[f.ClaimName], f.ClaimValue))}
	}, nil
}
