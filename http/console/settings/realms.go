package settings

import (
	"net/http"
	"path"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

const (
	realmsPath    = "/realms"
	realmsPerPage = 100
)

// realmsView is the data of the template "realms".
type realmsView struct {
	Sections []ui.Link
	Search   string
	Realms   []string
	Pager    ui.Pager
}

// listRealms shows a page of the realms whose paths contain the search text.
func listRealms(r *ui.Request) error {
	paths, err := r.Client.Realms(r.Context())
	if err != nil {
		return err
	}
	view := realmsView{Sections: sections(r, realmsPath), Search: strings.TrimSpace(r.Query("find"))}
	cursor, search := r.Cursor(), strings.ToLower(view.Search)
	paths = slices.DeleteFunc(paths, func(p string) bool { return p <= cursor || !strings.Contains(strings.ToLower(p), search) })
	slices.Sort(paths)
	next := ""
	if len(paths) > realmsPerPage {
		paths, next = paths[:realmsPerPage], paths[realmsPerPage-1]
	}
	view.Realms, view.Pager = paths, r.Pager(next)
	return r.Render(ui.Page{Title: "Realms", Template: "realms", Data: view, Commands: []string{ui.GlobalCommand("realms", "list")}})
}

// addRealm shows the form for a new realm, and creates the realm.
func addRealm(r *ui.Request) error {
	parents, err := r.Client.Realms(r.Context())
	if err != nil {
		return err
	}
	dialog := ui.Dialog{
		Title: "Add a realm", Intro: "A realm has its own users, applications, journeys and settings. It starts with the built-in journey Login. It inherits no settings from its parent, so give it an MFA policy before you give it administrators.",
		Form: ui.Form{Submit: "Add realm", Cancel: r.URL(realmsPath), Fields: []ui.Field{
			{Name: "name", Label: "Name", Placeholder: "staff", Required: true, Help: "The name is part of the realm's URLs, and cannot be changed later."},
			{Type: ui.Select, Name: "parent", Label: "Parent realm", Value: string(realm.Root), Options: toOptions(parents), Help: "Administrators of the parent realm also administer the new realm."},
		}},
		Commands: []string{ui.GlobalCommand("realms", "create", "/NAME")},
	}
	if !r.CanConfigure() {
		return errFromFiles()
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	name := strings.TrimPrefix(r.Field("name"), "/")
	realmName, err := realm.Parse(strings.TrimSuffix(r.Field("parent"), "/") + "/" + name)
	if err != nil || name == "" || path.Base(string(realmName)) != name {
		return r.RenderDialog(dialog, ui.Invalid("name", "Enter a name without slashes or other special characters, such as staff"))
	}
	realmPath := string(realmName.Key())
	if slices.Contains(parents, realmPath) {
		return r.RenderDialog(dialog, &ui.Error{Status: http.StatusConflict, Field: "name", Message: "The realm " + realmPath + " already exists."})
	}
	if err := r.Client.CreateRealmWithLogin(r.Context(), path.Dir(realmPath), path.Base(realmPath)); err != nil {
		return r.RenderDialog(dialog, atField(r, "name", err))
	}
	return r.Redirect(r.URL(realmsPath), ui.Notice{Text: "The realm " + realmPath + " was added.", Command: ui.GlobalCommand("realms", "create", realmPath)})
}

// atField attaches err to the named form field, if err means that the API has rejected the input.
func atField(r *ui.Request, field string, err error) error {
	problem := *r.Explain(err)
	if problem.Status == http.StatusBadRequest || problem.Status == http.StatusConflict {
		problem.Field = field
	}
	return &problem
}

func errFromFiles() error {
	return &ui.Error{Status: http.StatusConflict, Title: "The realms are managed from files", Message: "To add or delete a realm, edit the server's realms directory."}
}

// deleteRealm shows what deleting the realm in the parameter "name" affects, and deletes it.
func deleteRealm(r *ui.Request) error {
	realmPath := r.Query("name")
	switch {
	case !r.CanConfigure():
		return errFromFiles()
	case realmPath == "" || realmPath == string(realm.Root):
		return ui.Invalid("", "The top-level realm cannot be deleted")
	}
	contents, err := r.Client.RealmContents(r.Context(), realmPath)
	if err != nil && (!r.IsPost() || !client.IsStatus(err, http.StatusNotFound)) { // a form that is sent twice finds no realm
		return err
	}
	dialog := describeDeletion(r, realmPath, contents)
	switch {
	case !r.IsPost():
		return r.RenderDialog(dialog, nil)
	case r.Field("confirm") != realmPath:
		return r.RenderDialog(dialog, ui.Invalid("confirm", "Type the path exactly as shown"))
	}
	if err := r.Client.DeleteRealm(r.Context(), realmPath); err != nil && !client.IsStatus(err, http.StatusNotFound) {
		return r.RenderDialog(dialog, err)
	}
	notice := ui.Notice{Text: "The realm " + realmPath + " was deleted.", Command: ui.GlobalCommand("realms", "delete", realmPath, "--yes")}
	return r.Redirect(r.URL(realmsPath, "realm", string(realm.Root)), notice)
}

// maxNamedSubrealms limits the sub-realms that the confirmation names.
const maxNamedSubrealms = 10

// describeDeletion returns the confirmation for deleting a realm.
func describeDeletion(r *ui.Request, realmPath string, contents wire.RealmContents) ui.Dialog {
	dialog := ui.Dialog{Title: "Delete the realm " + realmPath + "?", Form: ui.Form{Cancel: r.URL(realmsPath)}}
	if n := len(contents.Subrealms); n > 0 {
		dialog.Intro = "This realm has " + ui.Count(n, "sub-realm") + ". Delete its sub-realms first."
		dialog.Effects = contents.Subrealms[:min(n, maxNamedSubrealms)]
		return dialog
	}
	dialog.Intro = "Only a backup can undo this."
	dialog.Effects = []string{
		"This deletes " + ui.List(append(countContents(contents), "the realm's settings")) + ".",
		"Everyone in the realm is signed out, and nobody can sign in to its applications.",
		"Accounts in an LDAP directory remain, but lose their authenticators.",
	}
	dialog.Form.Submit, dialog.Form.Destructive = "Delete realm", true
	dialog.Form.Fields = []ui.Field{{Name: "confirm", Label: "To confirm, type " + realmPath, Required: true}}
	dialog.Commands = []string{ui.GlobalCommand("realms", "delete", realmPath, "--yes")}
	return dialog
}

// countContents returns a phrase, such as "3 users", for each kind of object that a realm has.
func countContents(contents wire.RealmContents) (phrases []string) {
	switch {
	case contents.MoreUsers:
		phrases = append(phrases, "more than "+ui.Count(contents.Users, "user"))
	case contents.Users > 0:
		phrases = append(phrases, ui.Count(contents.Users, "user"))
	}
	for _, objects := range []struct {
		kind realm.DocumentKind
		noun string
	}{
		{realm.KindGroup, "group"},
		{realm.KindClient, "application"},
		{realm.KindForwardAuthApp, "forward auth application"},
		{realm.KindIdentityProvider, "identity provider"},
		{realm.KindTree, "journey"},
		{realm.KindAuthChain, "authentication chain"},
		{realm.KindPolicySet, "policy set"},
		{realm.KindAgent, "agent"},
		{realm.KindScript, "script"},
		{realm.KindEmailTemplate, "email template"},
		{realm.KindWebhook, "webhook"},
	} {
		if n := contents.Documents[string(objects.kind)]; n > 0 {
			phrases = append(phrases, ui.Count(n, objects.noun))
		}
	}
	return phrases
}
