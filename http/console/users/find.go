package users

import (
	"cmp"
	"slices"
	"strings"

	"sojourn/http/client"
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
	// Only is the selected filter. IsShort is true if it has not filled the page, although more users may match.
	Only    string
	IsShort bool
	// OffersInvitations is true if a listed user cannot sign in and has no invitation.
	OffersInvitations bool
	BulkURL           string
}

// Filters returns the choices for Only.
func (userList) Filters() []ui.Option {
	return []ui.Option{
		{Label: "All users"},
		{Value: string(wire.OnlyNotInvited), Label: "Cannot sign in, not invited"},
		{Value: string(wire.OnlyInvited), Label: "Invited"},
		{Value: string(wire.OnlyLocked), Label: "Locked"},
		{Value: string(wire.OnlyDisabled), Label: "Disabled"},
		{Value: string(wire.OnlyWithRole), Label: "With a role"},
		{Value: string(wire.OnlyWithSecondFactor), Label: "With a second factor"},
		{Value: string(wire.OnlyWithoutSecondFactor), Label: "Without a second factor"},
	}
}

// Actions returns what can be done to the selected users.
func (l userList) Actions() []bulkAction {
	return slices.DeleteFunc(bulkActions(), func(a bulkAction) bool { return l.IsLDAP && !a.appliesToLDAP })
}

// listURL returns the URL of a page with the search and the filter of the current one.
func listURL(r *ui.Request, path string) string {
	return r.URL(path, "search", r.Query("search"), wire.ParameterOnly, r.Query(wire.ParameterOnly))
}

// listUsers shows one page of all users, or of those that the search and the filter find.
func listUsers(r *ui.Request) error {
	search := truncateSearch(r.Query("search"))
	only := r.Query(wire.ParameterOnly)
	query := client.UserQuery{Search: search, Only: wire.UserSelection(only), Cursor: r.Cursor(), PageSize: usersPerPage}
	page, err := manage.Find(r.Context(), r.Client, r.RealmPath(), query)
	if err != nil {
		return err
	}
	list := userList{Users: summarize(page.Users), Search: search, Only: only, Limited: page.Limited, Pager: r.Pager(page.Next), BulkURL: listURL(r, "/users/selected")}
	list.IsLDAP = slices.ContainsFunc(list.Users, Summary.IsLDAP)
	list.IsShort = only != "" && page.Next != "" && len(page.Users) < usersPerPage
	list.OffersInvitations = slices.ContainsFunc(list.Users, func(u Summary) bool { return u.State().Obstacle == noCredentials })
	args := []string{"users", "list"}
	if search != "" {
		args = append(args, "--search", search)
	}
	if only != "" {
		args = append(args, "--only", only)
	}
	command := r.Command(args...)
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
	page, err := manage.Find(r.Context(), r.Client, r.RealmPath(), client.UserQuery{Search: text, PageSize: maxFoundUsers})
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
