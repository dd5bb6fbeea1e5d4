package hosts

import (
	"cmp"
	"slices"
	"strconv"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

const directoryPath = "/directory"

// directory is a realm's stored LDAP directory, which has no servers if there is none.
type directory struct {
	wire.LDAPDirectory

	// IsInFile is true if the configuration file overrides it.
	IsInFile bool
	rev      string
}

func loadDirectory(r *ui.Request) (d directory, err error) {
	setup, err := r.Client.Setup(r.Context())
	if err != nil {
		return d, err
	}
	d.IsInFile = slices.ContainsFunc(setup.InFile.LDAPRealms, func(name string) bool { return realm.Name(name).Key() == r.Realm.Key() })
	d.LDAPDirectory, d.rev, err = r.Client.LDAPDirectory(r.Context(), r.RealmPath())
	return d, err
}

func showDirectory(r *ui.Request) error {
	d, err := loadDirectory(r)
	if err != nil {
		return err
	}
	return r.Render(ui.Page{Title: "User directory", Template: "directory", Data: d, Width: ui.Narrow})
}

func editDirectory(r *ui.Request) error {
	stored, err := loadDirectory(r)
	if err != nil {
		return err
	}
	if stored.IsInFile {
		return r.Redirect(r.URL(directoryPath), ui.Notice{})
	}
	if stored.rev == "" && r.Query("type") == activeDirectory {
		stored.Type = activeDirectory
	}
	page := newDirectoryForm(r, stored)
	if err := page.Form.Merge(r); err != nil || !r.IsPost() {
		return page.render(r, err)
	}
	next, err := readDirectory(r)
	if err != nil {
		return page.render(r, err)
	}
	result, err := r.Client.TestLDAPDirectory(r.Context(), r.RealmPath(), next, r.Field("user"))
	if err != nil {
		return page.render(r, err)
	}
	page.Findings = result.Findings
	page.Passed = !slices.ContainsFunc(result.Findings, func(f wire.LDAPFinding) bool { return f.Verdict == "fault" })
	switch {
	case isTest(r) && page.Passed:
		page.Result = "The test has passed. Nothing was saved yet."
	case isTest(r):
		page.Result = "The test has found errors."
	case !result.Responds:
		err = ui.Invalid("", "Nothing was saved, because no server responds to searches. The reasons are below the form.")
	case stored.rev == "" && !r.Checked("replacesUsers"):
		err = ui.Invalid("replacesUsers", "Check this box to continue.")
	default:
		if err = r.Client.PutLDAPDirectoryIfMatch(r.Context(), r.RealmPath(), stored.rev, next, r.Field("user")); err == nil {
			return r.Redirect(r.URL(directoryPath), ui.Notice{Text: "The LDAP directory was saved, and applies on every member."})
		}
	}
	return page.render(r, err)
}

func readDirectory(r *ui.Request) (wire.LDAPDirectory, error) {
	connections, err := strconv.Atoi(cmp.Or(r.Field("connections"), "0"))
	if err != nil {
		return wire.LDAPDirectory{}, ui.Invalid("connections", "Enter a number.")
	}
	return wire.LDAPDirectory{
		Type: r.Field("type"), Servers: splitList(r.Field("servers")), StartTLS: r.Field("encryption") == startTLS, Plaintext: r.Field("encryption") == plaintext,
		CACertificate: r.RawField("caCertificate"), BindDN: r.Field("bindDN"), Password: r.RawField("password"), BaseDN: r.Field("baseDN"),
		UserAttribute: r.Field("userAttribute"), LoginAttributes: splitList(r.Field("loginAttributes")), Filter: r.Field("filter"),
		Attributes: splitList(r.Field("attributes")), IgnoredAttributes: splitList(r.Field("ignoredAttributes")), Writable: splitList(r.Field("writable")),
		NestedGroups: wire.Word(r.Field("nestedGroups")), GroupNames: r.Field("groupNames"), GroupBaseDN: r.Field("groupBaseDN"),
		Connections: connections, LockoutDuration: r.Field("lockoutDuration"), Timeout: r.Field("timeout"),
	}, nil
}

func removeDirectory(r *ui.Request) error {
	_, rev, err := r.Client.LDAPDirectory(r.Context(), r.RealmPath())
	if err != nil {
		return err
	}
	if rev == "" {
		return r.Redirect(r.URL(directoryPath), ui.Notice{})
	}
	dialog := ui.Dialog{
		Title: "Remove the LDAP directory",
		Effects: []string{
			"Its users can no longer sign in to the realm " + r.RealmPath() + ", and their sessions end.",
			"The users that Sojourn itself stores for this realm can sign in again, with their old passwords and roles.",
			"Nothing changes in the LDAP directory. Its users' second factors are retained in case you connect it again.",
		},
		Form: ui.Form{Fields: []ui.Field{{Type: ui.Hidden, Name: "revision", Value: rev}}, Submit: "Remove directory", Destructive: true, Cancel: r.URL(directoryPath)},
	}
	if r.Realm == realm.Root {
		dialog.Form.Fields = append(dialog.Form.Fields, ui.Field{
			Name: "user", Label: "Administrator who can still sign in", Required: true, Help: "The username of an administrator that Sojourn itself stores.",
		})
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if err := r.Client.DeleteLDAPDirectoryIfMatch(r.Context(), r.RealmPath(), r.Field("revision"), r.Field("user")); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(directoryPath), ui.Notice{Text: "The LDAP directory was removed."})
}
