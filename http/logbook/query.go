package logbook

import (
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Query says which logins are wanted. What is empty does not matter.
type Query struct {
	// ID is a login's, or its beginning.
	ID          string
	Realm, Tree string
	// User is a name, whatever its case. Text is part of a name, or all of the id of a login, a
	// request or a session (AM's tracking id), or of a client's address.
	User, Text string
	// Failed leaves out what has succeeded, and what may yet.
	Failed bool
	// Within is the realm that all are of, or of one below it; empty for any. A request says it by
	// its path. From is the network of the latest client.
	Within string
	From   netip.Prefix
	// Since leaves out logins of which nothing was heard since, Until those that were heard of
	// later.
	Since, Until time.Time
	// Limit is how many are wanted, the latest; zero means DefaultLimit.
	Limit int
}

// Bounds of Query.Limit.
const (
	DefaultLimit = 50
	MaxLimit     = 1000
)

// Values are the query as the parameters of a request.
func (q Query) Values() url.Values {
	v := url.Values{}
	for name, value := range map[string]string{"id": q.ID, "realm": q.Realm, "tree": q.Tree, "user": q.User, "text": q.Text} {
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
	if q.Limit != 0 {
		v.Set("limit", strconv.Itoa(q.Limit))
	}
	return v
}

// ParseQuery reads what Values wrote.
func ParseQuery(v url.Values) (Query, error) {
	q := Query{ID: v.Get("id"), Realm: v.Get("realm"), Tree: v.Get("tree"), User: v.Get("user"), Text: v.Get("text"), Limit: DefaultLimit}
	var err error
	if text := v.Get("failed"); text != "" {
		if q.Failed, err = strconv.ParseBool(text); err != nil {
			return q, fmt.Errorf("failed must be true or false, not %q", text)
		}
	}
	if text := v.Get("from"); text != "" {
		if q.From, err = ParseNetwork(text); err != nil {
			return q, err
		}
	}
	for name, at := range map[string]*time.Time{"since": &q.Since, "until": &q.Until} {
		if text := v.Get(name); text != "" {
			if *at, err = time.Parse(time.RFC3339Nano, text); err != nil {
				return q, fmt.Errorf("%s must be a time such as 2026-03-01T12:00:00Z, not %q", name, text)
			}
		}
	}
	if text := v.Get("limit"); text != "" {
		if q.Limit, err = strconv.Atoi(text); err != nil || q.Limit < 1 || q.Limit > MaxLimit {
			return q, fmt.Errorf("limit must be a number from 1 to %d, not %q", MaxLimit, text)
		}
	}
	return q, nil
}

// ParseNetwork reads an address, or a network such as 10.1.0.0/16.
func ParseNetwork(text string) (netip.Prefix, error) {
	if at, err := netip.ParseAddr(text); err == nil {
		at = at.Unmap().WithZone("")
		return netip.PrefixFrom(at, at.BitLen()), nil
	}
	network, err := netip.ParsePrefix(text)
	if err != nil {
		return network, fmt.Errorf("%q is neither an IP address nor a network such as 10.1.0.0/16", text)
	}
	return network.Masked(), nil
}

// Matches reports whether a login is wanted.
func (q Query) Matches(l *Login) bool {
	return inside(l.Realm, q.Within) && (!q.From.IsValid() || from(l.Client, q.From)) && (q.Until.IsZero() || !l.Latest.After(q.Until)) &&
		strings.HasPrefix(l.ID, q.ID) && (q.Realm == "" || q.Realm == l.Realm) && (q.Tree == "" || q.Tree == l.Tree) &&
		(q.User == "" || named(l, q.User)) && (q.Text == "" || mentions(l, q.Text)) &&
		(!q.Failed || l.Outcome == Failed || l.Outcome == TimedOut || l.Outcome == Refused) && !l.Latest.Before(q.Since)
}

// inside reports whether a realm is another one, or below it.
func inside(realm, other string) bool {
	return other == "" || other == "/" || realm == other || strings.HasPrefix(realm, other+"/")
}

func from(client string, network netip.Prefix) bool {
	at, err := netip.ParseAddr(client)
	return err == nil && network.Contains(at.Unmap().WithZone(""))
}

// named reports whether somebody logs in by a name, or by one that nobody has and that begins
// like it: no more than its beginning is kept.
func named(l *Login, name string) bool {
	begin, cut := strings.CutSuffix(l.User, "…")
	return strings.EqualFold(name, l.User) || cut && strings.HasPrefix(strings.ToLower(name), strings.ToLower(begin))
}

// Journey is the id of the login that AM's tracking id names.
func Journey(tracking string) string {
	return strings.ReplaceAll(strings.TrimSuffix(tracking, "-0"), "-", "")
}

func mentions(l *Login, text string) bool {
	if l.ID == text || l.ID == Journey(text) || l.Client == text || named(l, text) || strings.Contains(strings.ToLower(l.User), strings.ToLower(text)) {
		return true
	}
	for i := range l.Steps {
		if s := &l.Steps[i]; s.Request == text || s.Client == text {
			return true
		}
	}
	return false
}
