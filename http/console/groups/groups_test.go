package groups_test

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/groups"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// newServer returns the group pages. The group "staff" has the members anna and chief, and gives access to
// the application Wiki.
func newServer(t *testing.T, edits ...func(*apitest.Config)) *consoletest.Server {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{groups.Screen()}, API: func(c *apitest.Config) {
		c.Groups.Clients = func(context.Context, realm.Name) ([]*realm.Client, error) {
			return []*realm.Client{{ID: "open"}, {ID: "wiki", Name: map[string]string{"": "Wiki"}, AllowedGroups: []string{"STAFF"}}}, nil
		}
		for _, edit := range edits {
			edit(c)
		}
	}})
	s.AddUser("/", "anna", "", inGroup("staff"))
	s.AddUser("/", "chief", "administrator", inGroup("staff"))
	return s
}

func inGroup(name string) func(*identity.Identity) {
	return func(user *identity.Identity) { *user = user.JoinGroup(name) }
}

func TestGroupLifeCycle(t *testing.T) {
	const name, path = `/it/<b>ops`, "?name=%2Fit%2F%3Cb%3Eops"
	chief := newServer(t).SignIn("/", "chief")
	form := chief.Get("/groups/add")
	form.Submit("Add group", url.Values{"name": {"Staff"}}).Expect(http.StatusConflict, "already exists")
	page := form.Submit("Add group", url.Values{"name": {name}, "description": {"<b>Ops"}}).Expect(http.StatusOK, "The group was added.", "The group has no members.")
	page.Submit("Add member", url.Values{"member": {"nobody"}}).Expect(http.StatusBadRequest, "No user has this name")
	page = page.Submit("Add member", url.Values{"member": {"anna@example.com"}}).Expect(http.StatusOK, "sojourn groups add-member '"+name+"' anna", "1 member", "Anna Lee")
	if strings.Contains(page.HTML+chief.Get("/groups?search=ops").Expect(http.StatusOK, name).HTML, "<b>") {
		t.Error("markup is not escaped")
	}

	edit, rename, remove := chief.Get("/groups/edit"+path), chief.Get("/groups/rename"+path), chief.Get("/groups/delete"+path)
	for range 2 {
		edit.Submit("Save group", url.Values{"description": {"First"}}).Expect(http.StatusOK, "The group was saved.")
	}
	edit.Submit("Save group", url.Values{"description": {"Second"}}).Expect(http.StatusPreconditionFailed, "Someone else changed")
	rename.Submit("Rename group", url.Values{"name": {"ops"}}).Expect(http.StatusPreconditionFailed)
	remove.Submit("Delete group", nil).Expect(http.StatusPreconditionFailed)

	chief.Get("/groups/rename"+path).Submit("Rename group", url.Values{"name": {"ops"}}).Expect(http.StatusOK, "ops 1 member · First")
	chief.Get("/groups/remove-member?name=ops&member=anna").Submit("Remove member", nil).Expect(http.StatusOK, "0 members")
	remove = chief.Get("/groups/delete?name=ops").Expect(http.StatusOK, "No active application")
	remove.Submit("Delete group", nil).Expect(http.StatusOK, "The group ops was deleted.")
	remove.Submit("Delete group", nil).Expect(http.StatusNotFound, "No group named")
}

func TestConfirmationsNameWhatDepends(t *testing.T) {
	s := newServer(t)
	settings := s.Realms["/"]
	settings.Roles.Administrators, settings.MFA.Groups = []string{"staff"}, []string{"staff"}
	settings.IdentityProviders = append(settings.IdentityProviders, &realm.IdentityProvider{Name: "office", Sync: realm.ProviderSync{GroupMapping: map[string][]string{"all": {"staff"}}}})
	s.AddUser("/", "second", "administrator")
	second := s.SignIn("/", "second")
	second.Get("/groups/show?name=staff").Expect(http.StatusOK, "Applications Wiki Role administrator MFA Required Mapped from office")
	second.Get("/groups/rename?name=staff").Expect(http.StatusOK, "by its new name: Wiki.", "the role administrator", "MFA", "office")
	if page := second.Get("/groups/delete?name=staff").Expect(http.StatusOK, "2 members", "lose access to Wiki,", "lose the role administrator"); strings.Contains(page.Text(), "my own access") {
		t.Error("an administrator outside the group is warned")
	}

	settings.MFA.Groups = nil
	chief := s.SignIn("/", "chief")
	chief.Get("/groups/delete?name=staff").Submit("Delete group", nil).Expect(http.StatusBadRequest, "Check this box")
	leave := chief.Get("/groups/remove-member?name=staff&member=CHIEF")
	leave.Submit("Remove member", nil).Expect(http.StatusBadRequest, "Check this box")
	leave.Submit("Remove member", url.Values{"acknowledged": {"true"}}).Expect(http.StatusOK, "1 member")
}

func TestPagesForReaders(t *testing.T) {
	s := newServer(t)
	for i := range 60 {
		s.AddUser("/", fmt.Sprintf("u%02d", i), "", inGroup("staff"), inGroup(fmt.Sprintf("u%02d", i)))
	}
	helper := s.SignIn("/", "helper")
	for _, path := range []string{"/groups?", "/groups/show?name=staff&"} {
		first := helper.Get(path).Expect(http.StatusOK, "62", "u00")
		if strings.Contains(first.Text(), "u59") || regexp.MustCompile(`/groups/(add|edit|rename|delete|remove)`).MatchString(first.HTML) {
			t.Errorf("%s: %s", path, first.Text())
		}
		helper.Get(path+regexp.MustCompile(`after=[\w-]+`).FindString(first.HTML)).Expect(http.StatusOK, "u59")
	}
	helper.Post("/groups/add-member?name=staff", url.Values{"member": {"helper"}}).Expect(http.StatusForbidden)
	s.SignIn("/alpha", "local").Get("/groups").Expect(http.StatusOK, "no groups yet")
}

func TestLDAPAndOutage(t *testing.T) {
	var refusal error = &api.ConflictError{Reason: "in LDAP"}
	chief := newServer(t, func(c *apitest.Config) { c.Groups.Groups.CheckRealm = func(realm.Name) error { return refusal } }).SignIn("/", "chief")
	if page := chief.Get("/groups").Expect(http.StatusOK, "stored in an LDAP directory"); strings.Contains(page.Text(), "Add group") {
		t.Error("an LDAP realm offers to add a group")
	}
	refusal = identity.ErrUnavailable
	chief.Get("/groups").Expect(http.StatusServiceUnavailable, "not available")
}
