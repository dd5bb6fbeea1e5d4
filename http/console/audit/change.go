package audit

import (
	"cmp"
	"strings"

	"sojourn/http/changelog"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

// change is an entry of the history, with methods for templates.
type change struct{ changelog.Change }

// object is one object of a change, with methods for templates.
type object struct{ changelog.Object }

// Main returns the changed object that represents the whole change in a list.
func (c change) Main() object { return object{c.MainObject()} }

// All returns the change's objects, starting with the main one.
func (c change) All() []object {
	var first, rest []object
	main := c.MainObject()
	for _, o := range c.Objects {
		if o.Kind == main.Kind && o.ID == main.ID {
			first = append(first, object{o})
		} else {
			rest = append(rest, object{o})
		}
	}
	return append(first, rest...)
}

// AuthorName returns the display name of the change's author.
func (c change) AuthorName() string {
	switch {
	case c.Author == "":
		return "Sojourn"
	case c.AuthorRealm == "":
		return "Operator"
	}
	return c.Author
}

// Through names the interface through which the change was made.
func (c change) Through() string { return viaLabel(c.Via) }

// maxSummaryFields limits the fields that a row of the list names.
const maxSummaryFields = 3

// Summary describes the change in one line.
func (c change) Summary() string {
	main := c.MainObject()
	switch {
	case len(c.Objects) > 1:
		return "and " + ui.Count(len(c.Objects)-1, "more object")
	case len(main.Fields) == 1:
		return summarizeField(main.Fields[0])
	case main.Operation != changelog.Modified && !isSettings(main.Kind):
		return ""
	}
	var paths []string
	for _, f := range main.Fields[:min(len(main.Fields), maxSummaryFields)] {
		paths = append(paths, f.Path)
	}
	if more := len(main.Fields) - len(paths); more > 0 {
		paths = append(paths, ui.Number(more)+" more")
	}
	return ui.List(paths)
}

// maxSummaryBytes limits the values that a row of the list shows.
const maxSummaryBytes = 80

// summarizeField returns a field's path, with its old and new value if they are short.
func summarizeField(f changelog.Field) string {
	if f.Secret {
		return f.Path + " (secret)"
	}
	if f.Excerpt || len(f.Before)+len(f.After) > maxSummaryBytes {
		return f.Path
	}
	format := func(value []byte) string { return cmp.Or(strings.Trim(string(value), `"`), "not set") }
	return f.Path + ": " + format(f.Before) + " → " + format(f.After)
}

// Title names the object, such as "Application grafana".
func (o object) Title() string {
	if isSettings(o.Kind) {
		return kindLabel(o.Kind) + ": " + o.ID
	}
	return kindLabel(o.Kind) + " " + cmp.Or(o.Name, o.ID)
}

func isSettings(kind string) bool {
	return kind == string(realm.KindSettings) || kind == string(realm.KindGlobal)
}

// Verb returns the operation as a label. A realm always has settings, whether or not any are stored.
func (o object) Verb() string {
	if isSettings(o.Kind) {
		if o.Operation == changelog.Deleted {
			return "Reset"
		}
		return "Changed"
	}
	return map[changelog.Operation]string{
		changelog.Created: "Added", changelog.Modified: "Changed", changelog.Deleted: "Deleted", changelog.Restored: "Restored",
	}[o.Operation]
}

// Tone returns the CSS class of the operation's label.
func (o object) Tone() string {
	return map[string]string{"Added": "good", "Changed": "info", "Deleted": "bad", "Reset": "warn", "Restored": "warn"}[o.Verb()]
}

func kindLabel(kind string) string {
	return cmp.Or(map[realm.DocumentKind]string{
		realm.KindRealm: "Realm", realm.KindSettings: "Settings", realm.KindGlobal: "Global settings", realm.KindClient: "Application",
		realm.KindIdentityProvider: "Identity provider", realm.KindTree: "Journey", realm.KindNode: "Node", realm.KindScript: "Script",
		realm.KindEmailTemplate: "Email template", realm.KindWebhook: "Webhook", realm.KindMailServer: "SMTP server", realm.KindGroup: "Group",
		realm.KindPublicURL: "Public URL", realm.KindLDAPDirectory: "LDAP directory", realm.KindForwardAuthApp: "Forward auth application",
		realm.KindAuthModule: "Authentication module", realm.KindAuthChain: "Authentication chain", realm.KindAgent: "Agent",
		realm.KindResourceType: "Resource type", realm.KindPolicySet: "Policy set", realm.KindPolicy: "Policy",
		realm.KindKeys: "Keys", changelog.KindRole: "Role of user", changelog.KindBackup: "Backup",
	}[realm.DocumentKind(kind)], kind)
}

func viaLabel(via changelog.Via) string {
	return cmp.Or(map[changelog.Via]string{
		changelog.ViaConsole: "Console", changelog.ViaCommandLine: "Command line", changelog.ViaREST: "REST API",
		changelog.ViaFiles: "Files", changelog.ViaLogin: "Login", changelog.ViaServer: "Background task",
	}[via], string(via))
}
