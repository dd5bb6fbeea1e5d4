package identity

import (
	"maps"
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
	// PasswordPart is AuthorityPart, the password hash and the number of authenticators of each kind.
	PasswordPart Part = "password"
	// LoginPart is PasswordPart, the revocation marker and the invitation.
	LoginPart Part = "login"
)

// Includes reports whether p covers an attribute.
func (p Part) Includes(attribute string) bool {
	switch {
	case p == SecurityPart:
		return !isPlainProfile(attribute)
	case attribute == AttributeRevocation, attribute == AttributeInvitation:
		return p == LoginPart
	case isDeviceList(attribute):
		return p != AuthorityPart && attribute != "deviceProfiles" // remembered browsers prove nothing
	}
	return attribute == attributeID || attribute == AttributeAgent || GrantsRole(attribute)
}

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
		case !p.Includes(name):
		case isDeviceList(name):
			attributes[name] = []string{strconv.Itoa(len(values))}
		default:
			attributes[name] = values
		}
	}
	if user.Status == Inactive && user.Failures.Locks > 0 {
		user.Status = "locked out" // unlike a disabled account, which a new password does not enable
	}
	user.Attributes = attributes
	if p == AuthorityPart {
		user.Hash = ""
	}
	if p != SecurityPart {
		user.Failures = Failures{}
	}
	return user.Fingerprint(now)
}

// afterStoredMarker returns c with a revocation marker that follows the user's. If c does not depend on that, another
// change may have advanced it since it was read.
func (c CompareAndSet) afterStoredMarker(user Identity) CompareAndSet {
	if c.Part == "" || c.Part.Includes(AttributeRevocation) || len(c.Attributes[AttributeRevocation]) == 0 {
		return c
	}
	sent := Identity{Attributes: c.Attributes}.Revocation()
	next := user.Revocation().Next(sent.Logins, sent.By, sent.Tokens.Before(sent.Logins))
	next.Step = sent.Step
	next.Session = sent.Session
	c.Attributes = maps.Clone(c.Attributes)
	c.Attributes[AttributeRevocation] = next.Values()
	return c
}

func isPlainProfile(attribute string) bool {
	return realm.CheckEditableAttribute(attribute) == nil && !realm.IsContactAttribute(attribute) && !IsLinkAttribute(attribute) && !GrantsRole(attribute)
}

func isDeviceList(attribute string) bool {
	name := strings.ToLower(attribute)
	return strings.HasSuffix(name, "profiles") || name == "bounddevices"
}
