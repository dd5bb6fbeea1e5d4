package history

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Facts is the set of statements that are true of one account or journey.
type Facts uint16

// The facts that an administrative change can affect.
const (
	Exists       Facts = 1 << iota // under its original name
	Renamed                        // the account exists under its new name
	OtherID                        // the account's ID is not the one that it was created with
	Disabled                       // the account is inactive
	SignedIn                       // the session from before the change is valid
	HasRole                        // the account has an administrative role
	RoleRecorded                   // the change history has an entry for that role
	Invited                        // the account has a pending invitation
	Emailed                        // the mail server accepted the invitation, or its job has failed
	NewTree                        // the journey has the published tree
	NewNode                        // the journey has the published node
	NewVersion                     // the journey's history has the published version
)

func (f Facts) String() string {
	var names []string
	for i, name := range []string{
		"exists", "renamed", "other ID", "disabled", "signed in", "has role", "role recorded", "invited", "emailed", "new tree", "new node", "new version",
	} {
		if f&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return "{" + strings.Join(names, ", ") + "}"
}

// ChangeKind is a type of administrative change, with the facts before and after it.
type ChangeKind struct {
	Name          string
	Before, After Facts
}

// The names of the kinds of change.
const (
	Create     = "create"
	Rename     = "rename"
	Disable    = "disable"
	Delete     = "delete"
	ChangeRole = "change role"
	Invite     = "invite"
	Publish    = "publish"
)

// ChangeKinds returns all kinds of change. Invitations are emailed only if hasMailServer is true.
func ChangeKinds(hasMailServer bool) []ChangeKind {
	invited := Exists | Invited
	if hasMailServer {
		invited |= Emailed
	}
	return []ChangeKind{
		{Name: Create, After: Exists | HasRole | RoleRecorded},
		{Name: Rename, Before: Exists | SignedIn, After: Renamed},
		{Name: Disable, Before: Exists | SignedIn, After: Exists | Disabled},
		{Name: Delete, Before: Exists | SignedIn},
		{Name: ChangeRole, Before: Exists, After: Exists | HasRole | RoleRecorded},
		{Name: Invite, Before: Exists, After: invited},
		{Name: Publish, Before: Exists, After: Exists | NewTree | NewNode | NewVersion},
	}
}

// Change records one administrative request, and what members returned for its subject afterward.
// No other change has the same subject, so only the kind's Before and After are correct.
type Change struct {
	Kind ChangeKind
	// Subject is the name of the account or journey.
	Subject string
	// Outcome is Timeout if the client hung up.
	Outcome Outcome
	// Member is the index of the member that received the request.
	Member int
	// Start is when the client started to create the subject, and End is when the request ended.
	Start, End time.Duration
	// Probe is a read that started after the acknowledgment, or nil. Final has one read from each
	// member that responded after all faults were repaired.
	Probe *Read
	Final []Read
}

// Read is what one member returned for the subject of a change.
type Read struct {
	Member int
	At     time.Duration
	Facts  Facts
	// Revision identifies the subject's whole content. It is empty if the subject does not exist.
	Revision string
	// EmailFailed is true if Emailed holds only because the job has failed.
	EmailFailed bool
}

// sessionIdleTime is how long an unused session certainly stays valid with a realm's default settings.
const sessionIdleTime = 29 * time.Minute

// isWhole reports whether r shows all effects of c, apart from the ignored ones.
func (c Change) isWhole(r Read, ignored Facts) bool {
	return r.Facts&^ignored == c.Kind.After&^ignored
}

// isAbsent reports whether r shows no effect of c.
func (c Change) isAbsent(r Read) bool {
	return r.Facts == c.Kind.Before || r.At-c.Start > sessionIdleTime && r.Facts == c.Kind.Before&^SignedIn
}

// ChangeRules specifies what a run may excuse.
type ChangeRules struct {
	// Members is the number of members from which each change needs a final read.
	Members int
	// Upgrading is true if the cluster's feature level is too low for transactions. An unacknowledged
	// change may then be partial, and an acknowledged one may lack its email or history entry.
	Upgrading bool
	// Loss, if not nil, is the period whose writes a promoted standby site may lack.
	Loss *LossWindow
}

// ChangeVerdict is the result of checking the administrative changes of a chaos run. Its slices
// describe one change each.
type ChangeVerdict struct {
	// Acknowledged counts the changes that succeeded. Interrupted counts all others, of which Applied
	// took effect nevertheless.
	Acknowledged int `json:"acknowledged"`
	Interrupted  int `json:"interrupted"`
	Applied      int `json:"applied"`
	// Excused counts the changes that would be Incomplete or Partial without the ChangeRules.
	Excused int `json:"excused"`
	// Incomplete lists acknowledged changes of which an effect was missing. Partial lists
	// unacknowledged changes that were neither whole nor absent.
	Incomplete []string `json:"incomplete,omitempty"`
	Partial    []string `json:"partial,omitempty"`
	// Inconsistent lists changes whose subject differs between members at the end of the run.
	Inconsistent []string `json:"inconsistent,omitempty"`
	// MissingFinalReads counts the final reads that were not sent or got no result.
	MissingFinalReads int `json:"unread"`
}

// CheckChanges checks that each change is whole or absent, that an acknowledged one is whole, and
// that all members return the same data.
func CheckChanges(changes []Change, rules ChangeRules) ChangeVerdict {
	var v ChangeVerdict
	for _, c := range changes {
		v.checkAtomic(c, rules)
		v.checkAgreement(c, rules)
	}
	return v
}

// checkAtomic counts c, and adds it to v's findings if a member returned only a part of it.
func (v *ChangeVerdict) checkAtomic(c Change, rules ChangeRules) {
	acknowledged := c.Outcome == OK
	if acknowledged {
		v.Acknowledged++
	} else {
		v.Interrupted++
		if len(c.Final) > 0 && c.isWhole(c.Final[0], 0) {
			v.Applied++
		}
	}
	wrong, found := c.findWrongRead(0)
	if !found {
		return
	}
	if rules.Upgrading {
		wrong, found = c.findWrongRead(Emailed | RoleRecorded)
		found = found && acknowledged
	}
	description := fmt.Sprintf("%s %s at %v: member %d has %v", c.Kind.Name, c.Subject, c.End.Round(time.Millisecond), wrong.Member, wrong.Facts)
	switch {
	case !found, rules.Loss != nil && rules.Loss.overlaps(c.Start, c.End):
		v.Excused++
	case acknowledged:
		v.Incomplete = append(v.Incomplete, fmt.Sprintf("%s instead of %v", description, c.Kind.After))
	default:
		v.Partial = append(v.Partial, fmt.Sprintf("%s instead of %v or %v", description, c.Kind.Before, c.Kind.After))
	}
}

// findWrongRead returns the first read that the outcome of c does not allow.
func (c Change) findWrongRead(ignored Facts) (Read, bool) {
	if c.Probe != nil && !c.isWhole(*c.Probe, ignored|Emailed) { // a job sends the email later
		return *c.Probe, true
	}
	for _, r := range c.Final {
		if !c.isWhole(r, ignored) && (c.Outcome == OK || !c.isAbsent(r)) {
			return r, true
		}
	}
	return Read{}, false
}

// checkAgreement adds c to v's findings if its final reads differ or are missing. Nothing excuses that.
func (v *ChangeVerdict) checkAgreement(c Change, rules ChangeRules) {
	v.MissingFinalReads += rules.Members - len(c.Final)
	i := slices.IndexFunc(c.Final, func(r Read) bool { return r.Facts != c.Final[0].Facts || r.Revision != c.Final[0].Revision })
	if i < 0 {
		return
	}
	describe := func(r Read) string {
		return fmt.Sprintf("member %d has %v in revision %q", r.Member, r.Facts, r.Revision)
	}
	v.Inconsistent = append(v.Inconsistent, fmt.Sprintf("%s %s: %s, but %s", c.Kind.Name, c.Subject, describe(c.Final[0]), describe(c.Final[i])))
}

// Violations returns the violations of the guarantees P13 and P14 that the verdict shows.
func (v ChangeVerdict) Violations() []Violation {
	var vs violations
	vs.add("P13", len(v.Incomplete), "of %d acknowledged changes are incomplete, such as %s", v.Acknowledged, strings.Join(firstFew(v.Incomplete), "; "))
	vs.add("P13", len(v.Partial), "of %d interrupted changes are partial, such as %s", v.Interrupted, strings.Join(firstFew(v.Partial), "; "))
	vs.add("P14", len(v.Inconsistent), "accounts or journeys differ between members, such as %s", strings.Join(firstFew(v.Inconsistent), "; "))
	vs.add("P14", v.MissingFinalReads, "final reads of accounts or journeys got no response")
	return vs
}
