package logbook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// By selects the property by which logins are grouped for counting.
type By string

// The properties by which logins can be grouped. ByClient is the client IP address, ByMember is the
// member that ran the last step, and ByMinute is the minute in which the login ended.
const (
	ByJourney By = "journey"
	ByReason  By = "reason"
	ByUser    By = "user"
	ByClient  By = "client"
	ByMember  By = "member"
	ByRealm   By = "realm"
	ByMinute  By = "minute"
)

// Kinds returns all valid values of By, as strings.
func Kinds() []string {
	return []string{string(ByJourney), string(ByReason), string(ByUser), string(ByClient), string(ByMember), string(ByRealm), string(ByMinute)}
}

// ParseBy parses the name of a property by which logins can be grouped, such as "journey" or
// "user". The error lists the valid names.
func ParseBy(s string) (By, error) {
	if !slices.Contains(Kinds(), s) {
		return "", fmt.Errorf("logins can be counted by %s, not by %q", strings.Join(Kinds(), ", "), s)
	}
	return By(s), nil
}

// MaxKinds limits the number of distinct groups in a count of logins.
const MaxKinds = 100_000

// Count holds the numbers of successful and failed logins in one group. An abandoned login is
// neither, but each wrong password or code in it counts as a failure.
type Count struct {
	// Realm is the realm of the journey or user whose logins are counted. It is empty if the logins
	// are grouped by anything else.
	Realm     string `json:"realm,omitempty"`
	Name      string `json:"name"`
	Succeeded int    `json:"succeeded"`
	Failed    int    `json:"failed"`
}

// groupKey identifies the group of logins that a Count describes.
type groupKey struct{ realm, name string }

// Counts accumulates the numbers of successful and failed logins per group. The zero value is
// empty.
type Counts struct {
	// Most limits how many groups of logins (for example, one per user or journey) are counted
	// separately. Logins in further groups are counted together in a group named by the constant
	// Other.
	Most int
	By   By

	groups map[groupKey]Minute
}

// Add adds the successes and failures in count to the totals of the group that it names, such as
// one journey. Once there are c.Most groups, counts for new groups go to the catch-all group Other.
func (c *Counts) Add(count Count) {
	if c.groups == nil {
		c.groups = map[groupKey]Minute{}
	}
	key := groupKey{count.Realm, count.Name}
	sum, known := c.groups[key]
	if !known && len(c.groups) >= c.Most {
		key = groupKey{"", Other}
		sum = c.groups[key]
	}
	sum.add(Minute{count.Succeeded, count.Failed})
	c.groups[key] = sum
}

// List returns up to limit groups, starting with the group that has the most failures. Groups by
// minute are instead sorted newest first.
func (c *Counts) List(limit int) []Count {
	counts := make([]Count, 0, len(c.groups))
	for k, m := range c.groups {
		counts = append(counts, Count{k.realm, k.name, m.Succeeded, m.Failed})
	}
	slices.SortFunc(counts, func(a, b Count) int {
		if c.By == ByMinute {
			return cmp.Compare(b.Name, a.Name)
		}
		return cmp.Or(cmp.Compare(b.Failed, a.Failed), cmp.Compare(b.Succeeded, a.Succeeded), cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.Name, b.Name))
	})
	return counts[:min(limit, len(counts))]
}

// Kind converts a finished login to a Count of one success or one failure, for grouped statistics.
// The Count is named after the login's value of the grouping property, such as its journey or user;
// for ByMember, the caller must set the name. Kind returns false if the login has neither succeeded
// nor failed.
func (l *Login) Kind(by By) (Count, bool) {
	var c Count
	switch l.Outcome {
	case Succeeded:
		c.Succeeded = 1
	case Failed:
		c.Failed = 1
	default:
		return c, false
	}
	switch by {
	case ByJourney:
		c.Realm, c.Name = l.Realm, l.Tree
	case ByUser:
		c.Realm, c.Name = l.Realm, l.User
	case ByReason:
		c.Name = l.Reason
	case ByClient:
		c.Name = l.Client
	case ByRealm:
		c.Name = l.Realm
	case ByMinute:
		c.Name = l.Latest.UTC().Truncate(time.Minute).Format(time.RFC3339)
	case ByMember:
	}
	return c, true
}
