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

// Change is one edit of an identity. It is decided where the identity is
// stored, under that identity's lock, and carries its own time, so that it is
// a function of the stored value alone.
type Change interface {
	apply(Identity) Identity
}

// Apply returns i with c made.
func Apply(i Identity, c Change) Identity { return c.apply(i) }

// SetStatus activates or inactivates an account. Either ends a running lock: from then on the
// status is what somebody has decided.
type SetStatus struct{ Status Status }

// CountLogin adds one to the login count.
type CountLogin struct{}

// CountFailure notes a refused attempt at a time under a policy, and takes the
// permit back that its journey has, if any.
type CountFailure struct {
	At      time.Time
	Policy  realm.Lockout
	Journey Mark `json:",omitzero"`
}

// ClearFailures forgets refused attempts and past locks after a success.
type ClearFailures struct{}

// SetRetries stores a Retry Limit Decision counter; zero removes it.
type SetRetries struct {
	Node  string
	Count int
}

// CountRetry passes a Retry Limit Decision once: it adds one to the node's
// counter while that is below Limit, and removes it when it is not. So the
// counter that it leaves is above zero for a pass that was let through, and
// zero for one that was not.
type CountRetry struct {
	Node  string
	Limit int
}

const maxRetries = 1 << 31

// SetPassword replaces the password's hash, by that of one that need not be changed. Imported is that
// of an identity, zero for a password that was given here.
type SetPassword struct {
	Hash     Hash
	Imported Mark `json:",omitzero"`
}

// ReplaceHash sets the hash To where From is stored, and changes nothing where
// the password was changed meanwhile. Imported is for an identity that has none. Chosen says
// that To is of another password, which its user has chosen.
type ReplaceHash struct {
	From, To Hash
	Imported Mark `json:",omitzero"`
	Chosen   bool `json:",omitempty"`
}

// SetAttributes replaces the named attributes; an empty list removes one.
type SetAttributes struct{ Attributes map[string][]string }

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

func (c CountFailure) apply(i Identity) Identity {
	n := permitOf(i.Permits, c.Journey)
	near := n >= 0 && i.Permits[n].Near
	i.Permits = released(i.Permits, c.Journey)
	f := i.Failures
	if i.Locked(c.At) { // only where the user is known is there something left to count
		if near {
			i.Failures.Near++
		}
		return i
	}
	if f.within(c.Policy, c.At) == 0 {
		f.Count, f.Near, f.Since = 0, 0, c.At
	}
	f.Count++
	if near {
		f.Near++
	}
	if c.Policy.Failures > 0 && f.Count >= c.Policy.Failures {
		if c.Policy.Duration == 0 && !i.Admin {
			i.Status = Inactive
		} else {
			f.Until = c.At.Add(lockTime(c.Policy, f.Locks, i.Admin))
			f.Count = 0
		}
		f.Locks++
	}
	i.Failures = f
	return i
}

// lockTime grows by the multiplier with each earlier lock, to at most a day. One of an
// administrator ends within an hour, whatever the policy says: nobody could let the last one
// in again.
func lockTime(p realm.Lockout, earlier int, admin bool) time.Duration {
	longest := max(p.Duration, 24*time.Hour)
	if admin {
		longest = time.Hour
	}
	d := p.Duration
	if d == 0 {
		return longest
	}
	for range earlier {
		if p.Multiplier <= 1 || d >= longest {
			break
		}
		d *= time.Duration(p.Multiplier)
	}
	return min(d, longest)
}

func (ClearFailures) apply(i Identity) Identity {
	i.Failures = Failures{}
	return i
}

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

func (c CountRetry) apply(i Identity) Identity {
	next := 0
	if count := i.Retries[c.Node]; count < c.Limit {
		next = count + 1
	}
	return SetRetries{Node: c.Node, Count: next}.apply(i)
}

func (c SetPassword) apply(i Identity) Identity {
	i = i.settled()
	i.Hash = c.Hash
	if c.Imported != (Mark{}) {
		i.Imported = c.Imported
	}
	return i
}

// settled is i once the password need not be changed any more.
func (i Identity) settled() Identity {
	if len(i.Attributes[AttributeReset]) > 0 {
		i = SetAttributes{Attributes: map[string][]string{AttributeReset: nil}}.apply(i)
	}
	return i
}

func (c ReplaceHash) apply(i Identity) Identity {
	if i.Hash == c.From {
		if c.Chosen {
			i = i.settled()
		}
		i.Hash = c.To
		if i.Imported == (Mark{}) {
			i.Imported = c.Imported
		}
	}
	return i
}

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

// Matched changes an identity that still shows what its caller has seen: Seen is
// what Shown returned at At. A store makes it only if it Holds, and else returns
// realm.ErrConflict. What is empty is not changed.
type Matched struct {
	Seen       Mark
	At         time.Time
	Hash       Hash                `json:",omitempty"`
	Imported   Mark                `json:",omitzero"` // as in SetPassword
	Attributes map[string][]string `json:",omitempty"`
	Status     Status              `json:",omitempty"`
	// Admin gives the right to administer, or takes it. Earlier releases pass over it:
	// who asks for it looks at what is stored then.
	Admin *bool `json:",omitempty"`
}

// Holds reports whether i still shows what the caller has seen.
func (c Matched) Holds(i Identity) bool { return i.Shown(c.At) == c.Seen }

func (c Matched) apply(i Identity) Identity {
	for _, one := range c.Each() {
		i = one.apply(i)
	}
	if c.Admin != nil {
		i = i.Administering(*c.Admin)
	}
	return i
}

// Each is what c changes, as changes of their own, but for the right to administer.
func (c Matched) Each() (all []Change) {
	if c.Hash != "" {
		all = append(all, SetPassword{Hash: c.Hash, Imported: c.Imported})
	}
	if len(c.Attributes) > 0 {
		all = append(all, SetAttributes{Attributes: c.Attributes})
	}
	if c.Status != "" {
		all = append(all, SetStatus{Status: c.Status})
	}
	return all
}

// Shown sums up what an administrator sees of an identity at now, and its password.
// Counters, which move with each login, are no part of it; a lock is while it runs.
func (i Identity) Shown(now time.Time) Mark {
	shown := Identity{Realm: i.Realm, Name: i.Name, Attributes: i.Attributes, Hash: i.Hash, Status: i.Status, Admin: i.Admin}
	shown.Status = cmp.Or(shown.Status, Active)
	if now.Before(i.Failures.Until) {
		shown.Failures.Until = i.Failures.Until.UTC()
	}
	text, err := json.Marshal(shown)
	if err != nil {
		panic(fmt.Sprintf("cannot encode identity: %v", err))
	}
	sum := sha256.Sum256(text)
	return Mark(sum[:16])
}
