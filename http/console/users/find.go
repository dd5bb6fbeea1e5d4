package users

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Summary is a user as lists show it.
type Summary struct{ wire.User }

func (u Summary) isDisabled() bool { return strings.EqualFold(u.Status, "Inactive") }

// IsBlocked reports whether the account is disabled or locked out, so that the user cannot sign in.
func (u Summary) IsBlocked() bool { return u.isDisabled() || u.LockedUntil != "" }

// LockEnd returns when the account's lockout ends, or the zero time if it is not locked.
func (u Summary) LockEnd() time.Time {
	end, _ := time.Parse(time.RFC3339, u.LockedUntil)
	return end
}

// Description returns the user's full name and email addresses, separated by commas.
func (u Summary) Description() string {
	return strings.Join(slices.DeleteFunc(slices.Concat(u.Attributes["cn"], u.Attributes["mail"]), func(s string) bool { return s == "" }), ", ")
}

// maxFoundUsers limits the result of Find.
const maxFoundUsers = 20

// Find returns up to maxFoundUsers users of a realm whose username, full name or email address
// contains term. That query reads all users. If term is a known username or email address, it
// therefore returns only what the indexes hold: users with that address, or whose name starts with term.
func Find(r *ui.Request, realmName realm.Name, term string, isUsername bool) ([]Summary, error) {
	quoted := string(wire.AppendString(nil, term))
	find := func(comparisons ...string) (found []Summary, err error) {
		users, err := r.Client.FindUsers(r.Context(), string(realmName), strings.Join(comparisons, " "+quoted+" or ")+" "+quoted, maxFoundUsers)
		for _, user := range users {
			found = append(found, Summary{user})
		}
		return found, err
	}
	if isUsername {
		return find("mail eq", "username sw")
	}
	if strings.Contains(term, "@") {
		if users, err := find("mail eq"); len(users) > 0 || err != nil {
			return users, err
		}
	}
	return find("username co", "cn co", "mail co")
}

// findSimilar returns the users whom someone who typed name may have meant. name may end in "…" if
// the login history truncated it.
func findSimilar(r *ui.Request, name string) ([]Summary, error) {
	const prefixLen = 3
	typed := strings.TrimSuffix(name, "…")
	similar, err := Find(r, r.Realm, typed, false)
	if letters := []rune(typed); err == nil && len(similar) == 0 && len(letters) > prefixLen {
		similar, err = Find(r, r.Realm, string(letters[:prefixLen]), false)
		slices.SortStableFunc(similar, func(a, b Summary) int {
			return cmp.Compare(commonPrefixLen(b.Name, typed), commonPrefixLen(a.Name, typed))
		})
	}
	return similar, err
}

// commonPrefixLen returns the number of leading runes that a and b have in common, ignoring case.
func commonPrefixLen(a, b string) (n int) {
	x, y := []rune(strings.ToLower(a)), []rune(strings.ToLower(b))
	for n < min(len(x), len(y)) && x[n] == y[n] {
		n++
	}
	return n
}
