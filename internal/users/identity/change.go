package identity

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"sojourn/internal/realm"
)

// Change is one edit of an identity. The store applies it under that identity's lock. A change
// carries any time that it needs, so its result depends only on the stored identity. Changes are
// sent between members as JSON, so their JSON field names must not change.
type Change interface {
	apply(Identity) Identity
}

// Apply returns a copy of the identity with the change applied.
func Apply(i Identity, c Change) Identity { return c.apply(i) }

// SetStatus is a change that activates or deactivates an account. In both cases it ends any
// lockout, because an explicit decision overrides the failure count.
type SetStatus struct{ Status Status }

// CountLogin is a change that increments the user's login count.
type CountLogin struct{}

// CountFailure is a change that records a failed login attempt, and locks the account if the
// policy's threshold is reached. It also releases the permit that the login holds, if any.
type CountFailure struct {
	At      time.Time
	Policy  realm.Lockout
	Journey Digest `json:",omitzero"`
}

// ClearFailures is a change that resets the failure count and the lockout history after a
// successful login.
type ClearFailures struct{}

// SetRetries is a change that sets the counter of a Retry Limit Decision node. A count of zero
// removes the counter.
type SetRetries struct {
	Node  string
	Count int
}

// CountRetry is a change that atomically evaluates a Retry Limit Decision node. It increments the
// node's counter if that is below Limit, and otherwise removes it. A stored counter above zero
// therefore means that the retry is allowed.
type CountRetry struct {
	Node  string
	Limit int
}

const maxRetries = 1 << 31

// SetPassword is a change that replaces the password hash and clears a forced password change. If
// Imported is not zero, it replaces Identity.ImportedHash.
type SetPassword struct {
	Hash     Hash
	Imported Digest `json:",omitzero"`
}

// ReplaceHash is a change that stores the hash To only if the stored hash is still From, so it
// cannot undo a concurrent password change. Imported is stored if Identity.ImportedHash is still
// zero. IsNewPassword means that To is the hash of a new password that the user chose, which clears
// a forced password change.
type ReplaceHash struct {
	From, To      Hash
	Imported      Digest `json:",omitzero"`
	IsNewPassword bool   `json:"Chosen,omitempty"`
}

// SetAttributes is a change that replaces the named attributes. An empty list removes the
// attribute.
type SetAttributes struct{ Attributes map[string][]string }

// apply sets the account's status and clears its failed attempts and any lock. Activating the
// account also drops the password attempts that are reserved for checks in progress.
func (c SetStatus) apply(i Identity) Identity {
	i.Status, i.Failures = c.Status, Failures{}
	if c.Status == Active {
		i.Permits = nil
	}
	return i
}

func (CountLogin) apply(i Identity) Identity {
	i.LoginCount++
	return i
}

// apply counts a failed login attempt, and releases the attempt that the login had reserved. At the
// policy's threshold it locks the account, or disables it if the policy has no lock duration and
// the user is not a global administrator.
func (c CountFailure) apply(i Identity) Identity {
	n := permitIndex(i.Permits, c.Journey)
	fromKnownAddress := n >= 0 && i.Permits[n].FromKnownAddress
	i.Permits = releasePermit(i.Permits, c.Journey)
	f := i.Failures
	if i.Locked(c.At) { // While the account is locked, only failures from the user's known addresses are counted.
		if fromKnownAddress {
			i.Failures.FromKnownAddresses++
		}
		return i
	}
	if f.countInWindow(c.Policy, c.At) == 0 {
		f.Count, f.FromKnownAddresses, f.Since = 0, 0, c.At
	}
	f.Count++
	if fromKnownAddress {
		f.FromKnownAddresses++
	}
	if c.Policy.Failures > 0 && f.Count >= c.Policy.Failures {
		if c.Policy.Duration == 0 && !i.Admin {
			i.Status = Inactive
		} else {
			f.Until = c.At.Add(lockDuration(c.Policy, f.Locks, i.Admin))
			f.Count = 0
		}
		f.Locks++
	}
	i.Failures = f
	return i
}

// lockDuration returns how long an account is locked. The policy's duration grows by its multiplier
// with each previous lock, up to one day or the configured duration if that is longer. An
// administrator is locked for at most an hour, because there may be no other administrator to
// unlock the account.
func lockDuration(p realm.Lockout, previousLocks int, admin bool) time.Duration {
	limit := max(p.Duration, 24*time.Hour)
	if admin {
		limit = time.Hour
	}
	d := p.Duration
	if d == 0 {
		return limit
	}
	for range previousLocks {
		if p.Multiplier <= 1 || d >= limit {
			break
		}
		d *= time.Duration(p.Multiplier)
	}
	return min(d, limit)
}

func (ClearFailures) apply(i Identity) Identity {
	i.Failures = Failures{}
	return i
}

// apply sets the user's retry counter for the node c.Node, or removes it if c.Count is zero.
func (c SetRetries) apply(i Identity) Identity {
	i.Retries = maps.Clone(i.Retries)
	if c.Count == 0 {
		delete(i.Retries, c.Node)
		return i
	}
	if i.Retries == nil {
		i.Retries = map[string]int{}
	}
	i.Retries[c.Node] = c.Count
	return i
}

// apply increments the user's retry counter for the node c.Node, or removes the counter if it has
// already reached c.Limit.
func (c CountRetry) apply(i Identity) Identity {
	next := 0
	if count := i.Retries[c.Node]; count < c.Limit {
		next = count + 1
	}
	return SetRetries{Node: c.Node, Count: next}.apply(i)
}

// apply replaces the user's password hash and clears the flag that forces a password change.
func (c SetPassword) apply(i Identity) Identity {
	i = i.withoutResetFlag()
	i.Hash = c.Hash
	if c.Imported != (Digest{}) {
		i.ImportedHash = c.Imported
	}
	return i
}

// withoutResetFlag returns the identity without the attribute that forces a password change.
func (i Identity) withoutResetFlag() Identity {
	if len(i.Attributes[AttributeReset]) > 0 {
		i = SetAttributes{Attributes: map[string][]string{AttributeReset: nil}}.apply(i)
	}
	return i
}

// apply replaces the user's password hash with c.To, but only if it is still c.From.
func (c ReplaceHash) apply(i Identity) Identity {
	if i.Hash == c.From {
		if c.IsNewPassword {
			i = i.withoutResetFlag()
		}
		i.Hash = c.To
		if i.ImportedHash == (Digest{}) {
			i.ImportedHash = c.Imported
		}
	}
	return i
}

// apply replaces the values of the attributes in c, and removes those whose list is empty. Other
// attributes are unchanged.
func (c SetAttributes) apply(i Identity) Identity {
	i.Attributes = maps.Clone(i.Attributes)
	if i.Attributes == nil {
		i.Attributes = map[string][]string{}
	}
	for name, values := range c.Attributes {
		if len(values) == 0 {
			delete(i.Attributes, name)
			continue
		}
		i.Attributes[name] = values
	}
	return i
}

// CompareAndSet is a change that applies only if the identity has not changed since the caller read
// it (optimistic concurrency). Fingerprint is the result of Identity.Fingerprint at the time At.
// The store returns realm.ErrConflict unless Matches is true. Empty fields are left unchanged. A
// change without a Fingerprint applies unconditionally.
type CompareAndSet struct {
	Fingerprint Digest `json:"Seen"`
	At          time.Time
	Hash        Hash                `json:",omitempty"`
	Imported    Digest              `json:",omitzero"` // replaces Identity.ImportedHash unless zero
	Attributes  map[string][]string `json:",omitempty"`
	Status      Status              `json:",omitempty"`
	// Admin, if not nil, grants (true) or removes (false) the user's administrator rights.
	Admin *bool `json:",omitempty"`
	// WasRealmAdmin, if not nil, is the value of Identity.RealmAdmin that the caller read. It is not
	// part of the fingerprint, which all releases must compute alike.
	WasRealmAdmin *bool `json:",omitempty"`
	// Part, if not empty, makes PartFingerprint the condition instead of Fingerprint. See IfUnchangedIn.
	Part            Part   `json:",omitempty"`
	PartFingerprint Digest `json:",omitzero"`
	// Name, if not empty, renames the user. The store returns ErrNameTaken if another account has the
	// name.
	Name string `json:",omitempty"`
}

// IfUnchanged returns c with the condition that the user, including its administrator rights, is
// still as the caller read it at now.
func (c CompareAndSet) IfUnchanged(read Identity, now time.Time) CompareAndSet {
	c.Fingerprint, c.At, c.WasRealmAdmin = read.Fingerprint(now), now, new(read.RealmAdmin)
	return c
}

// IsConditional reports whether c has a condition.
func (c CompareAndSet) IsConditional() bool { return c.Fingerprint != Digest{} }

// Matches reports whether the identity is still as the caller read it.
func (c CompareAndSet) Matches(i Identity) bool {
	switch {
	case !c.IsConditional():
		return true
	case c.WasRealmAdmin != nil && *c.WasRealmAdmin != i.RealmAdmin:
		return false
	case c.Part != "":
		return c.Part.fingerprint(i, c.At) == c.PartFingerprint
	}
	return i.Fingerprint(c.At) == c.Fingerprint
}

// apply sets the password hash, attributes, status, administrator rights and name that c specifies.
// It does not compare fingerprints: the store must check Matches first.
func (c CompareAndSet) apply(i Identity) Identity {
	for _, change := range c.afterStoredMarker(i).Changes() {
		i = change.apply(i)
	}
	if c.Admin != nil {
		i = i.WithAdmin(*c.Admin)
	}
	if c.Name != "" {
		i = i.withName(c.Name, c.At)
	}
	return i
}

// Changes splits c into separate changes of the password hash, the attributes and the status, which
// apply without checking for concurrent modifications. Changes of the administrator rights and
// of the name are left out.
func (c CompareAndSet) Changes() (changes []Change) {
	if c.Hash != "" {
		changes = append(changes, SetPassword{Hash: c.Hash, Imported: c.Imported})
	}
	if len(c.Attributes) > 0 {
		changes = append(changes, SetAttributes{Attributes: c.Attributes})
	}
	if c.Status != "" {
		changes = append(changes, SetStatus{Status: c.Status})
	}
	return changes
}

// Fingerprint returns a hash of the user's name, attributes, password hash, status, Admin flag and
// any lock in effect at now. CompareAndSet uses it like an ETag. Counters are excluded because
// every login changes them.
func (i Identity) Fingerprint(now time.Time) Digest {
	visible := Identity{Realm: i.Realm, Name: i.Name, Attributes: i.Attributes, Hash: i.Hash, Status: i.Status, Admin: i.Admin}
	visible.Status = cmp.Or(visible.Status, Active)
	if now.Before(i.Failures.Until) {
		visible.Failures.Until = i.Failures.Until.UTC()
	}
	encoded, err := json.Marshal(visible)
	if err != nil {
		panic(fmt.Sprintf("cannot encode identity: %v", err))
	}
	sum := sha256.Sum256(encoded)
	return Digest(sum[:16])
}
