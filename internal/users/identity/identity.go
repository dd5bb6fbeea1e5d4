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

// Status is what an administrator decided about an account (inetUserStatus).
type Status string

// The two statuses. An empty Status counts as Active.
const (
	Active   Status = "Active"
	Inactive Status = "Inactive"
)

// Identity is a stored subject. Names compare without case; Name keeps the
// spelling it was created with. The fields stand in the order in which they are stored:
// those that a release brings last, by their names, as the release before stores them.
type Identity struct {
	Realm      realm.Name          `json:"realm"`
	Name       string              `json:"name"`
	Attributes map[string][]string `json:"attributes,omitempty"`
	// Hash is the password's hash, empty where there is none or a directory keeps it.
	Hash   Hash   `json:"hash,omitempty"`
	Status Status `json:"status,omitempty"`
	// Admin may use the administration API of every realm; only an identity of
	// the root realm can be one.
	Admin bool `json:"admin,omitempty"`
	// LoginCount is how often Increment Login Count saw this user.
	LoginCount int `json:"loginCount,omitempty"`
	// Failures counts refused passwords under the realm's lockout.
	Failures Failures `json:"failures,omitzero"`
	// Permits are the password checks under way that the realm's lockout has to
	// reckon with.
	Permits []Permit `json:"permits,omitempty"`
	// Retries holds Retry Limit Decision counters by node id
	// (retryLimitNodeCount).
	Retries map[string]int `json:"retries,omitempty"`
	// Imported tells by which hash of another system the user was brought here last: that
	// one says nothing new about the password.
	Imported Mark `json:"imported,omitzero"`
	// Known are the places that the user gave a right password at under a lockout, the latest
	// first: others' wrong ones keep nobody out there.
	Known []string `json:"known,omitempty"`
	// RealmAdmin may use the administration API of its realm and all below it, which is not
	// the top level: earlier releases do not know of such, and let none in.
	RealmAdmin bool `json:"realmAdmin,omitempty"`
	// InDirectory says that the user stands in one, and is not stored here.
	InDirectory bool `json:"-"`
	// Later is what a later release has stored beside all these: it stays with the
	// identity, whatever changes.
	Later map[string]json.RawMessage `json:"-"`
}

// Failures is the state of an account under lockout.
type Failures struct {
	Count int       `json:"count,omitempty"`
	Since time.Time `json:"since,omitzero"`  // first failure of the current window
	Until time.Time `json:"until,omitzero"`  // end of a running lock; zero when none
	Near  int       `json:"near,omitempty"`  // failures at Known places, also during a lock
	Locks int       `json:"locks,omitempty"` // locks since the last success, for the multiplier
}

// HasPassword reports whether the user can log in with one. A directory does not tell, so all of its users count.
func (i Identity) HasPassword() bool { return i.Hash != "" || i.InDirectory }

// Locked reports whether the account is refused at now: inactive, or under a
// running lock.
func (i Identity) Locked(now time.Time) bool {
	return i.Status == Inactive || now.Before(i.Failures.Until)
}

// LockedOut reports whether it was wrong passwords that made an account inactive, as AM's duration 0
// has it, and no administrator. Only that lock leaves as many failures behind as a policy allows.
func (i Identity) LockedOut(p realm.Lockout) bool {
	return i.Status == Inactive && i.Failures.Locks > 0 && p.Failures > 0 && i.Failures.Count >= p.Failures
}

// Disabled reports whether the account is inactive for another reason than wrong passwords.
func (i Identity) Disabled(p realm.Lockout) bool { return i.Status == Inactive && !i.LockedOut(p) }

// Administers reports whether i administers its realm and what is below it.
func (i Identity) Administers() bool { return i.Admin || i.RealmAdmin }

// Administering is i with that right, or without it.
func (i Identity) Administering(may bool) Identity {
	i.Admin, i.RealmAdmin = may && i.Realm == realm.Root, may && i.Realm != realm.Root
	return i
}

// AttributeRole has the role of a user who may do more than others and is no administrator. It is
// an attribute so that every release keeps it.
const AttributeRole = "sojournRole"

// AttributeAgent marks a user that is an application and no person, as AM's agents are. It has the
// kind, such as WebAgent.
const AttributeAgent = "agentType"

// AttributeThing marks a user that is an IoT device, and holds its type.
const AttributeThing = "thingType"

// AttributeEmail holds the user's email addresses. Emails go to the first.
const AttributeEmail = "mail"

// AttributeQuestions is the attribute that holds a user's answers to security questions,
// each a node.KeptAnswer in JSON.
const AttributeQuestions = "kbaInfo"

// IsMachine reports whether the account belongs to an agent or an IoT device.
func (i Identity) IsMachine() bool {
	return i.first(AttributeAgent) != "" || i.first(AttributeThing) != ""
}

// Values returns the values of an attribute, whose name is compared without case.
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

// Groups returns the groups of which the user is a member.
func (i Identity) Groups() []string {
	return slices.Concat(i.Values("isMemberOf"), i.Values("memberOf"))
}

// GivesRole reports whether an attribute may give its user a role: nobody chooses it in a form.
func GivesRole(attribute string) bool {
	return strings.EqualFold(attribute, AttributeRole) || namesGroups(attribute)
}

func namesGroups(attribute string) bool {
	return strings.EqualFold(attribute, "isMemberOf") || strings.EqualFold(attribute, "memberOf")
}

// Role is the highest that the user has, alone or as a member of groups.
func (i Identity) Role(groups realm.RoleGroups) realm.Role {
	if i.Administers() {
		return realm.Administrator
	}
	role := realm.User
	for name, values := range i.Attributes {
		if namesGroups(name) {
			role = max(role, groups.HighestRole(values))
		}
	}
	if own, err := realm.ParseRole(i.first(AttributeRole)); err == nil && own < realm.Administrator {
		role = max(role, own)
	}
	return role
}

// Verdict is the outcome of a password check.
type Verdict int

// Verdicts. Unknown and Mismatch must cost the same time and must not be told
// apart by what a client sees.
const (
	Mismatch Verdict = iota // a known user, the wrong password
	Match
	Unknown      // no such user
	Locked       // right or wrong, the store refuses the account
	Expired      // right password, but the store demands a new one
	Barred       // right password, but the account is inactive or under a lock
	Passwordless // a known user who has no password; for clients a Mismatch
)

// What a Repository reports beside its answers. Every other error means that
// the answer is not known.
var (
	ErrNotFound    = errors.New("no such identity")
	ErrAmbiguous   = errors.New("more than one identity matches")
	ErrUnavailable = errors.New("identity store unavailable")
	// ErrOverloaded says that the check was refused before any work was done.
	ErrOverloaded = errors.New("too many password checks waiting")
	// ErrReadOnly says that the store does not take this change.
	ErrReadOnly = errors.New("identity store is read-only")
	// ErrValue says that the store's rules forbid a value: it never takes it.
	ErrValue = errors.New("the identity store does not allow this value")
	// ErrTaken says that another account has the name.
	ErrTaken = errors.New("another identity has this name")
)

// Check judges what somebody gave, by a user as stored. An error means that this is not known.
type Check func(context.Context, Identity) (bool, error)

// Repository holds identities. All methods may be called concurrently; a
// cancelled ctx ends the wait, not necessarily the work.
type Repository interface {
	// Lookup finds a user by name, ErrNotFound when there is none.
	Lookup(ctx context.Context, r realm.Name, name string) (Identity, error)
	// Search finds the one user whose attribute has value: ErrNotFound for
	// none, ErrAmbiguous for several.
	Search(ctx context.Context, r realm.Name, attribute, value string) (Identity, error)
	// Authenticate checks a password. The Identity is set unless the verdict
	// is Unknown; it has no name where an unknown user is refused as a locked one. The work
	// for an unknown user equals that for a wrong password. A store that keeps the realm's failures checks nothing beyond
	// g's limit: it waits for its turn until ctx ends, and refuses a locked
	// account as Locked, with work that has nothing to do with its password.
	Authenticate(ctx context.Context, r realm.Name, name string, password Secret, g Guess) (Verdict, Identity, error)
	// Prove is Authenticate for another secret, such as a one-time code, which check verifies. Failed
	// attempts count against g.Authenticator. check is called with the zero Identity if the result is a
	// refusal in any case.
	Prove(ctx context.Context, r realm.Name, name string, g Guess, check Check) (Verdict, Identity, error)
	// Update applies a change atomically and returns what is stored then.
	Update(ctx context.Context, r realm.Name, name string, c Change) (Identity, error)
	// Create stores a new account, which Made has marked, and returns what is stored
	// then. Without a password it has none. Asked again for the same account it
	// changes nothing. ErrTaken says that another one has the name; ErrName,
	// ErrPassword and ErrReadOnly that the store takes no such account.
	Create(ctx context.Context, who Identity, password Secret) (Identity, error)
}

// DirectoryPasswords writes passwords that an LDAP directory stores. ErrPassword means that the
// directory refuses the new password, and ErrReadOnly that it accepts no password changes.
type DirectoryPasswords interface {
	// ChangePassword verifies the old password, which may have expired, and stores next only if the
	// verdict is Match.
	ChangePassword(ctx context.Context, r realm.Name, name string, old, next Secret, g Guess) (Verdict, Identity, error)
	// ResetPassword stores a password without verifying the old one.
	ResetPassword(ctx context.Context, r realm.Name, name string, next Secret) (Identity, error)
}

// DirectoryRepository holds the users of an LDAP directory. Its methods are as in Repository.
type DirectoryRepository interface {
	Lookup(ctx context.Context, r realm.Name, name string) (Identity, error)
	Search(ctx context.Context, r realm.Name, attribute, value string) (Identity, error)
	Authenticate(ctx context.Context, r realm.Name, name string, password Secret, g Guess) (Verdict, Identity, error)
	Update(ctx context.Context, r realm.Name, name string, c Change) (Identity, error)
	Create(ctx context.Context, who Identity, password Secret) (Identity, error)
	DirectoryPasswords
}

// A name is given anew when its account is gone. What refers to an account says
// beside the name which one it means. Both attributes are those that directories
// have for it (RFC 4530, RFC 4512), so that every release keeps them as it keeps
// any attribute.
const (
	attributeID      = "entryUUID"
	attributeCreated = "createTimestamp" // UTC, in seconds
	createdForm      = "20060102150405Z"
)

// AttributeReset has the value TRUE for a user who has to change the password at the next login.
// It is an attribute, by the name that directories have for it, so that every release keeps it.
const AttributeReset = "pwdReset"

// MustChange reports whether the user has to change the password before it lets in.
func (i Identity) MustChange() bool { return strings.EqualFold(i.first(AttributeReset), "TRUE") }

// IsSystemAttribute reports whether only the server writes an attribute: the account's ID, its creation
// time and its revocation marker.
func IsSystemAttribute(attribute string) bool {
	return strings.EqualFold(attribute, attributeID) || strings.EqualFold(attribute, attributeCreated) || strings.EqualFold(attribute, AttributeRevocation)
}

// Made gives a new account what tells it from every other of its name, unless it
// brings that.
func (i Identity) Made(random io.Reader, now time.Time) (Identity, error) {
	if i.Account() != "" {
		return i, nil
	}
	id, err := uuid.NewRandomFromReader(random)
	if err != nil {
		return i, fmt.Errorf("generate account ID: %w", err)
	}
	return i.with([]string{id.String()}, []string{now.UTC().Format(createdForm)}), nil
}

func (i Identity) with(id, created []string) Identity {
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

// Account tells the account from others that had or will have its name; empty for
// one that the first release made.
func (i Identity) Account() string { return i.first(attributeID) }

func (i Identity) first(attribute string) string {
	if values := i.Attributes[attribute]; len(values) > 0 {
		return values[0]
	}
	return ""
}

// Meant reports whether a reference to an account of this name, which was made at a
// time, is one to this account. One without an id was made by the first release.
func (i Identity) Meant(account string, at time.Time) bool {
	own := i.Account()
	if account != "" || own == "" {
		return account == own
	}
	created, err := time.Parse(createdForm, i.first(attributeCreated))
	return err != nil || !at.Before(created)
}

// Over is i as it is stored in the place of was. With the same password it is the
// same account: lists of users are imported again and again.
func (i Identity) Over(was Identity) Identity {
	if i.Succeeds(was) {
		return i
	}
	return i.with(was.Attributes[attributeID], was.Attributes[attributeCreated])
}

// Succeeds reports whether i, stored in the place of was, is another account of its
// name than was.
func (i Identity) Succeeds(was Identity) bool { return i.Hash != was.Hash }

// Profile returns the attributes without the system attributes.
func (i Identity) Profile() map[string][]string {
	if i.Account() == "" && i.first(AttributeRevocation) == "" {
		return i.Attributes
	}
	shown := i.with(nil, nil).Attributes
	delete(shown, AttributeRevocation)
	if len(shown) == 0 {
		return nil
	}
	return shown
}

// WithoutID returns the identity without its stable ID.
func (i Identity) WithoutID() Identity { return i.with(nil, nil) }
