package logbook

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Query filters the login history. Fields with zero values match all logins.
type Query struct {
	// ID matches the logins whose ID starts with this value.
	ID          string
	Realm, Tree string
	// User matches a username, ignoring case. Text matches part of a username, or a complete login
	// ID, transaction ID, session tracking ID or client IP address.
	User, Text string
	// Failed selects only logins that have failed, timed out or been refused.
	Failed bool
	// Within restricts the query to logins in the named realm and its subrealms; it comes from the
	// realm in the request's URL path. From restricts the query to logins whose latest client IP
	// address is in the given network.
	Within string
	From   netip.Prefix
	// Node restricts the query to logins in which the node with this ID had the outcome NodeOutcome,
	// or any outcome if that is empty.
	Node, NodeOutcome string
	// Version and Application match the fields of Login.
	Version     int
	Application string
	// Since and Until are inclusive bounds on the time of a login's latest activity.
	Since, Until time.Time
	// Limit is the maximum number of logins to return, newest first. Zero means DefaultLimit.
	Limit int
}

// The default and maximum values of Query.Limit.
const (
	DefaultLimit = 50
	MaxLimit     = 1000
)

// Values encodes the query as URL parameters. It omits Within, which is part of the URL path.
func (q Query) Values() url.Values {
	v := url.Values{}
	for name, value := range map[string]string{
		"id": q.ID, "realm": q.Realm, "tree": q.Tree, "user": q.User, "text": q.Text, "node": q.Node, "nodeOutcome": q.NodeOutcome, "application": q.Application,
	} {
		if value != "" {
			v.Set(name, value)
		}
	}
	if q.Failed {
		v.Set("failed", "true")
	}
	if q.From.IsValid() {
		v.Set("from", q.From.String())
	}
	for name, at := range map[string]time.Time{"since": q.Since, "until": q.Until} {
		if !at.IsZero() {
			v.Set(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
	for name, number := range map[string]int{"limit": q.Limit, "version": q.Version} {
		if number != 0 {
			v.Set(name, strconv.Itoa(number))
		}
	}
	return v
}

// ParseQuery decodes and validates URL parameters in the format of Query.Values.
func ParseQuery(v url.Values) (Query, error) {
	q := Query{ID: v.Get("id"), Realm: v.Get("realm"), Tree: v.Get("tree"), User: v.Get("user"), Text: v.Get("text"), Limit: DefaultLimit}
	q.Node, q.NodeOutcome, q.Application = v.Get("node"), v.Get("nodeOutcome"), v.Get("application")
	var err error
	if q.Version, err = parseVersion(v.Get("version")); err != nil {
		return q, err
	}
	if s := v.Get("failed"); s != "" {
		if q.Failed, err = strconv.ParseBool(s); err != nil {
			return q, fmt.Errorf("failed must be true or false, not %q", s)
		}
	}
	if s := v.Get("from"); s != "" {
		if q.From, err = ParseNetwork(s); err != nil {
			return q, err
		}
	}
	for name, at := range map[string]*time.Time{"since": &q.Since, "until": &q.Until} {
		if s := v.Get(name); s != "" {
			if *at, err = time.Parse(time.RFC3339Nano, s); err != nil {
				return q, fmt.Errorf("%s must be a time such as 2026-03-01T12:00:00Z, not %q", name, s)
			}
		}
	}
	if s := v.Get("limit"); s != "" {
		if q.Limit, err = strconv.Atoi(s); err != nil || q.Limit < 1 || q.Limit > MaxLimit {
			return q, fmt.Errorf("limit must be a number from 1 to %d, not %q", MaxLimit, s)
		}
	}
	return q, nil
}

// parseVersion parses a journey's version number, which is zero if s is empty.
func parseVersion(s string) (int, error) {
	if s == "" {
		return 0, nil
	}
	number, err := strconv.Atoi(s)
	if err != nil || number < 1 {
		return 0, fmt.Errorf("version must be a version number, starting at 1, not %q", s)
	}
	return number, nil
}

// ParseNetwork parses a CIDR prefix such as 10.1.0.0/16, or a single IP address.
func ParseNetwork(s string) (netip.Prefix, error) {
	if addr, err := netip.ParseAddr(s); err == nil {
		addr = addr.Unmap().WithZone("")
		return netip.PrefixFrom(addr, addr.BitLen()), nil
	}
	network, err := netip.ParsePrefix(s)
	if err != nil {
		return network, fmt.Errorf("%q is neither an IP address nor a network such as 10.1.0.0/16", s)
	}
	return network.Masked(), nil
}

// Matches reports whether l satisfies all filters of the query.
func (q Query) Matches(l *Login) bool {
	return isWithinRealm(l.Realm, q.Within) && (!q.From.IsValid() || isInNetwork(l.Client, q.From)) && (q.Until.IsZero() || !l.Latest.After(q.Until)) &&
		strings.HasPrefix(l.ID, q.ID) && (q.Realm == "" || q.Realm == l.Realm) && (q.Tree == "" || q.Tree == l.Tree) &&
		(q.User == "" || matchesUser(l, q.User)) && (q.Text == "" || matchesText(l, q.Text)) &&
		(!q.Failed || l.isFailure()) && !l.Latest.Before(q.Since) &&
		q.MatchesSegment(Segment{l.Version, l.Application}) && q.matchesPath(l)
}

// MatchesSegment reports whether s has the version and the application that the query requires.
func (q Query) MatchesSegment(s Segment) bool {
	return (q.Version == 0 || q.Version == s.Version) && (q.Application == "" || q.Application == s.Application)
}

// matchesPath reports whether l has completed the node that the query requires, if any.
func (q Query) matchesPath(l *Login) bool {
	return q.Node == "" || slices.ContainsFunc(l.Steps, func(s Step) bool { return slices.ContainsFunc(s.Nodes, q.MatchesNode) })
}

// MatchesNode reports whether n is the node and outcome that the query requires.
func (q Query) MatchesNode(n Node) bool {
	return n.ID == q.Node && (q.NodeOutcome == "" || n.Outcome == q.NodeOutcome)
}

// isWithinRealm reports whether realm is ancestor or one of its subrealms. An empty ancestor
// matches all realms.
func isWithinRealm(realm, ancestor string) bool {
	return ancestor == "" || ancestor == "/" || realm == ancestor || strings.HasPrefix(realm, ancestor+"/")
}

func isInNetwork(clientIP string, network netip.Prefix) bool {
	addr, err := netip.ParseAddr(clientIP)
	return err == nil && network.Contains(addr.Unmap().WithZone(""))
}

// matchesUser reports whether the login's username equals name, ignoring case. The history
// truncates unknown usernames with "…", so those are compared by prefix.
func matchesUser(l *Login, name string) bool {
	prefix, truncated := strings.CutSuffix(l.User, "…")
	return strings.EqualFold(name, l.User) || truncated && strings.HasPrefix(strings.ToLower(name), strings.ToLower(prefix))
}

// Journey converts a PingAM tracking ID to the ID of the login that it refers to.
func Journey(trackingID string) string {
	return strings.ReplaceAll(strings.TrimSuffix(trackingID, "-0"), "-", "")
}

// matchesText reports whether text is part of the login's username, or equals its ID, its tracking
// ID, or the transaction ID or client IP address of one of its steps.
func matchesText(l *Login, text string) bool {
	if l.ID == text || l.ID == Journey(text) || l.Client == text || matchesUser(l, text) || strings.Contains(strings.ToLower(l.User), strings.ToLower(text)) {
		return true
	}
	for i := range l.Steps {
		if s := &l.Steps[i]; s.Request == text || s.Client == text {
			return true
		}
	}
	return false
}
