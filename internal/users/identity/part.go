package identity

import (
	"strconv"
	"strings"
	"time"

	"sojourn/internal/realm"
)

// Part selects the data of an account on which a conditional change depends. Concurrent changes of other parts
// then cannot make it fail. The values are sent to the raft leader.
type Part string

const (
	// SecurityPart is everything except the plain profile and the names and counters of devices.
	SecurityPart Part = "security"
	// AuthorityPart is what decides who may change the account: its ID, name, status and role, and whether it is an agent.
	AuthorityPart Part = "authority"
	// PasswordPart is AuthorityPart and the password hash.
	PasswordPart Part = "password"
)

// OmitsCredentials reports whether p leaves out the authenticators, contact details and revocation marker.
func (p Part) OmitsCredentials() bool { return p == AuthorityPart || p == PasswordPart }

// IfUnchangedIn is like IfUnchanged, but only the given part must be as the caller read it. A leader of
// release 0.4.0 ignores the part, and compares the whole account.
func (c CompareAndSet) IfUnchangedIn(part Part, read Identity, now time.Time) CompareAndSet {
	c = c.IfUnchanged(read, now)
	c.Part = part
	c.PartFingerprint = part.fingerprint(read, now)
	return c
}

func (p Part) fingerprint(user Identity, now time.Time) Digest {
	attributes := map[string][]string{}
	for name, values := range user.Attributes {
		switch {
		case p.OmitsCredentials() && name != attributeID && name != AttributeAgent && !GrantsRole(name), isPlainProfile(name):
		case isDeviceList(name):
			attributes[name] = []string{strconv.Itoa(len(values))}
		default:
			attributes[name] = values
		}
	}
	user.Attributes = attributes
	if p == AuthorityPart {
		user.Hash = ""
	}
	if p.OmitsCredentials() {
		user.Failures = Failures{}
	}
	return user.Fingerprint(now)
}

func isPlainProfile(attribute string) bool {
	return realm.CheckEditableAttribute(attribute) == nil && !realm.IsContactAttribute(attribute) && !IsLinkAttribute(attribute) && !GrantsRole(attribute)
}

func isDeviceList(attribute string) bool {
	name := strings.ToLower(attribute)
	return strings.HasSuffix(name, "profiles") || name == "bounddevices"
}
