package identity

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"sojourn/internal/realm"
)

// Status says whether an account is enabled. It corresponds to the LDAP attribute inetUserStatus.
type Status string

// The account statuses. An empty Status counts as Active.
const (
	Active   Status = "Active"
	Inactive Status = "Inactive"
)

// Identity is a stored user account. Names are compared case-insensitively, and Name keeps its
// original spelling.
//
// The field order is the order in the stored JSON. Add new fields last and sorted by JSON name,
// because that is how the previous release writes the fields that it does not know.
type Identity struct {
	Realm      realm.Name          `json:"realm"`
	Name       string              `json:"name"`
	Attributes map[string][]string `json:"attributes,omitempty"`
	// Hash is the password hash. It is empty if the user has no password or is in an LDAP
	// directory.
	Hash   Hash   `json:"hash,omitempty"`
	Status Status `json:"status,omitempty"`
	// Admin allows the user to call the administration API of every realm. Only users of the root
	// realm can have this flag.
	Admin bool `json:"admin,omitempty"`
	// LoginCount is how often the user has passed an Increment Login Count node.
	LoginCount int `json:"loginCount,omitempty"`
	// Failures is the account's lockout state: its failed attempts and any current lock.
	Failures Failures `json:"failures,omitzero"`
	// Permits lists the password attempts that logins in progress have reserved for this user. Each
	// login reserves an attempt before it checks a password. Reserved attempts count toward the
	// lockout threshold, so parallel guesses cannot exceed it.
	Permits []Permit `json:"permits,omitempty"`
	// Retries counts this user's retries at each Retry Limit Decision node, the journey node that
	// limits how often a step may be repeated. The key is the node's ID (retryLimitNodeCount in
	// AM).
	Retries map[string]int `json:"retries,omitempty"`
	// ImportedHash is a digest of the password hash with which the user was last imported.
	// Importing the same hash again does not count as a password change.
	ImportedHash Digest `json:"imported,omitzero"`
	// KnownAddresses lists the client addresses from which the user entered the correct password
	// while lockout was enabled, newest first. A lock caused by guesses from other addresses does
	// not apply to these addresses.
	KnownAddresses []string `json:"known,omitempty"`
	// RealmAdmin allows the user to call the administration API of the user's realm and its
	// subrealms. It is never set in the root realm. Older releases ignore the flag and deny access.
	RealmAdmin bool `json:"realmAdmin,omitempty"`
	// InDirectory is true if the user comes from an LDAP directory instead of the embedded store.
	InDirectory bool `json:"-"`
	// Directory is the account's state in the LDAP directory, if InDirectory is true.
	Directory DirectoryState `json:"-"`
	// UnknownFields holds JSON fields written by a newer release. Every change preserves them.
	UnknownFields map[string]json.RawMessage `json:"-"`
}

// Failures is the lockout state of an account.
type Failures struct {
	Count              int       `json:"count,omitempty"`
	Since              time.Time `json:"since,omitzero"`  // time of the first failure in the current counting window
	Until              time.Time `json:"until,omitzero"`  // end of the current lock, or zero
	FromKnownAddresses int       `json:"near,omitempty"`  // failures from the user's known addresses, counted even during a lock
	Locks              int       `json:"locks,omitempty"` // locks since the last successful login; each lengthens the next
}

// HasPassword reports whether the user can log in with a password. It is true for all LDAP users,
// because a directory does not reveal this.
func (i Identity) HasPassword() bool { return i.Hash != "" || i.InDirectory }

// Locked reports whether logins are refused at now, because the account is inactive or temporarily
// locked.
func (i Identity) Locked(now time.Time) bool {
	return i.Status == Inactive || now.Before(i.Failures.Until)
}

// LockedOut reports whether the account was deactivated by failed logins (AM's lockout with
// duration 0) and not by an administrator. Only such a lockout leaves the failure count at the
// policy's threshold.
func (i Identity) LockedOut(p realm.Lockout) bool {
	return i.Status == Inactive && i.Failures.Locks > 0 && p.Failures > 0 && i.Failures.Count >= p.Failures
}

// Disabled reports whether the account is inactive for a reason other than failed logins.
func (i Identity) Disabled(p realm.Lockout) bool { return i.Status == Inactive && !i.LockedOut(p) }

// IsAdmin reports whether the user administers the user's realm and its subrealms.
func (i Identity) IsAdmin() bool { return i.Admin || i.RealmAdmin }

// WithAdmin returns the identity with administrator rights for its realm granted or removed.
func (i Identity) WithAdmin(admin bool) Identity {
	i.Admin, i.RealmAdmin = admin && i.Realm == realm.Root, admin && i.Realm != realm.Root
	return i
}

// AttributeRole holds the role of a user who has extra permissions but is not an administrator. The
// role is stored as an attribute so that older releases preserve it.
const AttributeRole = "sojournRole"

// AttributeAgent marks an account that belongs to an application (an agent in AM) and not to a
// person. It holds the agent type, such as WebAgent.
const AttributeAgent = "agentType"

// AttributeThing marks a user that is an IoT device, and holds its type.
const AttributeThing = "thingType"

// AttributeEmail holds the user's email addresses. Emails go to the first.
const AttributeEmail = "mail"

// AttributeQuestions holds a user's answers to security questions. Each value is a
// node.StoredAnswer in JSON.
const AttributeQuestions = "kbaInfo"

// AgentType returns the value of AttributeAgent, which is empty unless the account belongs to an agent.
func (i Identity) AgentType() string {
	if values := i.Values(AttributeAgent); len(values) > 0 {
		return values[0]
	}
	return ""
}

// IsMachine reports whether the account belongs to an agent or an IoT device.
func (i Identity) IsMachine() bool {
	return i.firstExactValue(AttributeAgent) != "" || i.firstExactValue(AttributeThing) != ""
}

// Values returns the values of an attribute. The attribute name is compared case-insensitively.
func (i Identity) Values(attribute string) []string {
	values := i.Attributes[attribute]
	var others []string
	for name, more := range i.Attributes {
		if name != attribute && strings.EqualFold(name, attribute) {
			others = append(others, more...)
		}
	}
	if len(others) == 0 {
		return values
	}
	slices.Sort(others)
	return slices.Concat(values, others)
}

// FirstValue returns the first of the attribute's Values, or "" if it has none.
func (i Identity) FirstValue(attribute string) string {
	if values := i.Values(attribute); len(values) > 0 {
		return values[0]
	}
	return ""
}

// GrantsRole reports whether an attribute can give its user a role, directly or through a group.
// Users must not be able to set such an attribute in a form.
func GrantsRole(attribute string) bool {
	return strings.EqualFold(attribute, AttributeRole) || IsGroupAttribute(attribute) || strings.EqualFold(attribute, AttributeProviderGroups)
}

// Role returns the user's highest role, whether assigned directly or through a group. A group
// that only an identity provider granted, without an explicit mapping, gives no role.
func (i Identity) Role(groups realm.RoleGroups) realm.Role {
	if i.IsAdmin() {
		return realm.Administrator
	}
	role := groups.HighestRole(i.trustedGroups())
	if assigned, err := realm.ParseRole(i.firstExactValue(AttributeRole)); err == nil && assigned < realm.Administrator {
		role = max(role, assigned)
	}
	return role
}

// Verdict is the result of a password check.
type Verdict int

// The results of a password check. To prevent username enumeration, Unknown and Mismatch must take
// the same time and look the same to the client.
const (
	Mismatch Verdict = iota // the user exists, but the password is wrong
	Match
	Unknown        // the user does not exist
	Locked         // the account is locked, whether or not the password is correct
	Expired        // the password is correct but must be changed
	MatchButLocked // the password is correct, but the account is inactive or locked
	Passwordless   // the user has no password; clients see this as Mismatch
)

// Errors that a Repository returns. Any other error means that the result is unknown.
var (
	ErrNotFound    = errors.New("no such identity")
	ErrAmbiguous   = errors.New("more than one identity matches")
	ErrUnavailable = errors.New("identity store unavailable")
	// ErrOverloaded means that a password was not checked at all, because too many other checks are
	// waiting or in progress.
	ErrOverloaded = errors.New("too many password checks waiting")
	// ErrReadOnly means that the store does not accept this kind of change.
	ErrReadOnly = errors.New("identity store is read-only")
	// ErrInvalidValue means that the store's rules forbid a value, so a retry cannot succeed.
	ErrInvalidValue = errors.New("the identity store does not allow this value")
	// ErrNameTaken means that another account already has the username.
	ErrNameTaken = errors.New("another identity has this name")
)

// CheckFunc verifies a submitted credential against the stored user. An error means that the result
// is unknown.
type CheckFunc func(context.Context, Identity) (bool, error)

// Repository is a user store. Its methods are safe for concurrent use. Canceling ctx makes a method
// return, but its work may still complete.
type Repository interface {
	// Lookup finds a user by name. It returns ErrNotFound if there is no such user.
	Lookup(ctx context.Context, r realm.Name, name string) (Identity, error)
	// Search finds the single user whose attribute has the value. It returns ErrNotFound if no user
	// matches, and ErrAmbiguous if several do. For an email address, the embedded store first
	// applies the rule of EmailOwner.
	Search(ctx context.Context, r realm.Name, attribute, value string) (Identity, error)
	// Authenticate verifies a user's password. An unknown username costs the same work as a wrong
	// password. A store that counts failures itself enforces the lockout policy in g: it first
	// reserves one of the user's remaining attempts, and waits until ctx ends if other logins have
	// reserved them all. For a locked account, it returns the verdict Locked without checking the
	// real password. The user's Identity is returned with every verdict except Unknown (no such
	// user). An unknown username can also be reported as Locked, with an Identity that has no name.
	Authenticate(ctx context.Context, r realm.Name, name string, password Secret, g Guess) (Verdict, Identity, error)
	// AuthenticateFactor verifies a credential other than the password, such as a one-time code,
	// under the lockout policy in g. The function check does the actual verification. Failures are
	// counted separately for each kind of credential (g.Authenticator) but LDAPAuthenticator. If the
	// attempt will be refused anyway, check is still called, but with the zero Identity.
	AuthenticateFactor(ctx context.Context, r realm.Name, name string, g Guess, check CheckFunc) (Verdict, Identity, error)
	// Update applies a change atomically and returns the updated identity.
	Update(ctx context.Context, r realm.Name, name string, c Change) (Identity, error)
	// Create stores a new account and returns it as stored. The caller must first give user an ID
	// with WithNewID, which makes a repeated call harmless. The password may be empty. Create
	// returns ErrNameTaken if another account has the name, and ErrName, ErrPassword or ErrReadOnly
	// if the store rejects the account.
	Create(ctx context.Context, user Identity, password Secret) (Identity, error)
}

// DirectoryPasswords writes passwords that an LDAP directory stores. ErrPassword means that the
// directory refuses the new password, and ErrReadOnly that it accepts no password changes.
type DirectoryPasswords interface {
	// ChangePassword replaces a user's password with the parameter next, but only if the parameter
	// old is the current password (the verdict Match). An expired current password is accepted.
	ChangePassword(ctx context.Context, r realm.Name, name string, old, next Secret, g Guess) (Verdict, Identity, error)
	// ResetPassword stores a password without verifying the old one.
	ResetPassword(ctx context.Context, r realm.Name, name string, next Secret) (Identity, error)
}

// DirectoryRepository gives access to the users of an LDAP directory. Its methods behave like those
// of Repository.
type DirectoryRepository interface {
	Lookup(ctx context.Context, r realm.Name, name string) (Identity, error)
	Search(ctx context.Context, r realm.Name, attribute, value string) (Identity, error)
	Authenticate(ctx context.Context, r realm.Name, name string, password Secret, g Guess) (Verdict, Identity, error)
	Update(ctx context.Context, r realm.Name, name string, c Change) (Identity, error)
	Create(ctx context.Context, user Identity, password Secret) (Identity, error)
	DirectoryPasswords
}

// A username can be reused after its account is deleted, so references to an account also carry its
// ID. The ID and the creation time are stored in standard LDAP attributes (RFC 4530, RFC 4512),
// which older releases preserve like any other attribute.
const (
	attributeID      = "entryUUID"
	attributeCreated = "createTimestamp" // account creation time in UTC, to the second
	createdLayout    = "20060102150405Z"
)

// AttributeReset is "TRUE" for a user who must change the password at the next login. The flag is
// stored under the usual LDAP attribute name so that older releases preserve it.
const AttributeReset = "pwdReset"

// MustChangePassword reports whether the user must change the password before a login can succeed.
func (i Identity) MustChangePassword() bool {
	return strings.EqualFold(i.firstExactValue(AttributeReset), "TRUE")
}

// IsSystemAttribute reports whether only the server writes an attribute: the account's ID, its creation
// time and its revocation marker.
func IsSystemAttribute(attribute string) bool {
	return strings.EqualFold(attribute, attributeID) || strings.EqualFold(attribute, attributeCreated) || strings.EqualFold(attribute, AttributeRevocation) ||
		strings.EqualFold(attribute, AttributeInvitation)
}

// WithNewID returns the identity with a random account ID and with now as its creation time. An
// identity that already has an ID is returned unchanged.
func (i Identity) WithNewID(random io.Reader, now time.Time) (Identity, error) {
	if i.AccountID() != "" {
		return i, nil
	}
	id, err := uuid.NewRandomFromReader(random)
	if err != nil {
		return i, fmt.Errorf("generate account ID: %w", err)
	}
	return i.withIDAttributes([]string{id.String()}, []string{now.UTC().Format(createdLayout)}), nil
}

// withIDAttributes returns a copy of the identity with the given account ID and creation time. An
// empty list removes the attribute.
func (i Identity) withIDAttributes(id, created []string) Identity {
	attributes := maps.Clone(i.Attributes)
	if attributes == nil {
		attributes = map[string][]string{}
	}
	for name, values := range map[string][]string{attributeID: id, attributeCreated: created} {
		if len(values) == 0 {
			delete(attributes, name)
		} else {
			attributes[name] = values
		}
	}
	i.Attributes = attributes
	return i
}

// AccountID returns the ID that distinguishes the account from earlier and later accounts with the
// same name. It is empty for accounts created by release 0.1.0.
func (i Identity) AccountID() string { return i.firstExactValue(attributeID) }

// firstExactValue is like FirstValue, but the attribute name is case-sensitive.
func (i Identity) firstExactValue(attribute string) string {
	if values := i.Attributes[attribute]; len(values) > 0 {
		return values[0]
	}
	return ""
}

// MatchesAccountRef reports whether a cookie or token for this username was issued to this account,
// and not to a deleted one with the same name. refID is the account ID in the cookie or token, and
// refCreated is when it was issued. Those from release 0.1.0 have no ID, and match unless they are
// older than the account.
func (i Identity) MatchesAccountRef(refID string, refCreated time.Time) bool {
	id := i.AccountID()
	if refID != "" || id == "" {
		return refID == id
	}
	created, known := i.Created()
	return !known || !refCreated.Before(created)
}

// Created returns when the account was created, if that is recorded.
func (i Identity) Created() (created time.Time, known bool) {
	created, err := time.Parse(createdLayout, i.firstExactValue(attributeCreated))
	return created, err == nil
}

// InheritID returns i with the ID and creation time of the account that it overwrites, if both have
// the same password hash. Importing the same user file again therefore keeps account IDs.
func (i Identity) InheritID(previous Identity) Identity {
	if i.IsNewAccount(previous) {
		return i
	}
	return i.withIDAttributes(previous.Attributes[attributeID], previous.Attributes[attributeCreated])
}

// IsNewAccount reports whether overwriting previous with i creates a different account, which is
// the case if the password hashes differ.
func (i Identity) IsNewAccount(previous Identity) bool { return i.Hash != previous.Hash }

// Profile returns the user's attributes, except those that only the server writes: the account ID,
// the creation time and the record of revocations.
func (i Identity) Profile() map[string][]string {
	if i.AccountID() == "" && i.firstExactValue(AttributeRevocation) == "" && i.firstExactValue(AttributeInvitation) == "" {
		return i.Attributes
	}
	profile := i.withIDAttributes(nil, nil).Attributes
	delete(profile, AttributeRevocation)
	delete(profile, AttributeInvitation)
	if len(profile) == 0 {
		return nil
	}
	return profile
}

// WithoutID returns the identity without its stable ID.
func (i Identity) WithoutID() Identity { return i.withIDAttributes(nil, nil) }
