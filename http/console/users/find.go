package users

import (
	"cmp"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	manage "sojourn/http/manage/users"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
)

const (
	usersPerPage = 50
	// maxFoundUsers limits the result of Find.
	maxFoundUsers = 20
)

// userList is the view model of the list of users.
type userList struct {
	Users   []Summary
	Search  string
	Limited bool // see manage.Page
	IsLDAP  bool
	Pager   ui.Pager
}

// listUsers shows one page of all users, or of those that the search finds.
func listUsers(r *ui.Request) error {
	search := truncateSearch(r.Query("search"))
	page, err := manage.Find(r.Context(), r.Client, r.RealmPath(), search, r.Cursor(), usersPerPage)
	if err != nil {
		return err
	}
	list := userList{Users: summarize(page.Users), Search: search, Limited: page.Limited, Pager: r.Pager(page.Next)}
	list.IsLDAP = slices.ContainsFunc(list.Users, Summary.IsLDAP)
	command := r.Command("users", "list")
	if search != "" {
		command = r.Command("users", "list", "--search", search)
	}
	return r.Render(ui.Page{Title: "Users", Template: "users", Data: list, Commands: []string{command}})
}

// truncateSearch returns text without surrounding spaces, shortened to what the API accepts.
func truncateSearch(text string) string {
	return strings.TrimSpace(strings.ToValidUTF8(text[:min(len(text), identity.MaxNameBytes)], ""))
}

func summarize(users []wire.User) (summaries []Summary) {
	for _, user := range users {
		summaries = append(summaries, Summary{user})
	}
	return summaries
}

// Find returns up to maxFoundUsers users of the selected realm who have a name or an email address that
// starts with text.
func Find(r *ui.Request, text string) ([]Summary, error) {
	if text = truncateSearch(text); text == "" {
		return nil, nil
	}
	page, err := manage.Find(r.Context(), r.Client, r.RealmPath(), text, "", maxFoundUsers)
	return summarize(page.Users), err
}

// findSimilar returns the users whom someone who typed name may have meant. name may end in "…" if
// the login history truncated it.
func findSimilar(r *ui.Request, name string) ([]Summary, error) {
	const prefixLen = 3
	typed := strings.TrimSuffix(name, "…")
	similar, err := Find(r, typed)
	if letters := []rune(typed); err == nil && len(similar) == 0 && len(letters) > prefixLen {
		similar, err = Find(r, string(letters[:prefixLen]))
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
