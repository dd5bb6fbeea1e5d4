package hosts

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Values of the fields "type" and "encryption".
const (
	activeDirectory = "active-directory"
	startTLS        = "startTLS"
	plaintext       = "plaintext"
)

// preset holds the examples and defaults that the form shows for one type of directory.
type preset struct {
	title, server, bindDN, baseDN, userAttribute, groupNames string
}

func presetFor(directoryType string) preset {
	if directoryType == activeDirectory {
		return preset{
			title: "Active Directory", server: "ldaps://dc1.corp.example.com", bindDN: "sojourn@corp.example.com", baseDN: "DC=corp,DC=example,DC=com",
			userAttribute: "sAMAccountName", groupNames: "short",
		}
	}
	return preset{
		title: "LDAP directory", server: "ldaps://ldap.example.com", bindDN: "cn=sojourn,dc=example,dc=com", baseDN: "ou=people,dc=example,dc=com",
		userAttribute: "uid", groupNames: "dn",
	}
}

func newDirectoryForm(r *ui.Request, stored directory) testedForm {
	p := presetFor(stored.Type)
	basic := connectionFields(stored.LDAPDirectory, p)
	advanced := advancedFields(stored.LDAPDirectory, p)
	last := []ui.Field{{Name: "user", Label: "Sample user", Help: "Optional. The test shows how Sojourn reads this user."}}
	if r.Realm == realm.Root {
		last[0].Label = "Administrator in the directory"
		last[0].Help = "Saving requires a user who is then an administrator, through a group in the setting roles.administrators. The test lists the user's groups. The default is your username."
	}
	if stored.rev == "" {
		replaces := ui.Field{
			Type: ui.Checkbox, Name: "replacesUsers", Label: "Replace the users of the realm " + r.RealmPath(), Required: true,
			Help: "Its current users are signed out, and cannot sign in until you remove the directory. They are not deleted.",
		}
		if r.Realm == realm.Root {
			replaces.Help += " You are one of them."
		}
		last = append(last, replaces)
	}
	return testedForm{
		Title: p.title, Intro: "Its users sign in to the realm " + r.RealmPath() + ". A change needs no restart.",
		Form:     ui.Form{Fields: slices.Concat(basic, advanced, last), Submit: "Save", Cancel: r.URL(directoryPath)},
		FoldFrom: len(basic), FoldTo: len(basic) + len(advanced),
	}
}

func connectionFields(d wire.LDAPDirectory, p preset) []ui.Field {
	encryption := ui.Field{Type: ui.Select, Name: "encryption", Label: "Encryption", Value: "ldaps", Options: []ui.Option{
		{Value: "ldaps", Label: "TLS (ldaps://)"}, {Value: startTLS, Label: "StartTLS (ldap://)"}, {Value: plaintext, Label: "None (ldap://): passwords are sent unencrypted"},
	}}
	if d.StartTLS {
		encryption.Value = startTLS
	} else if d.Plaintext {
		encryption.Value = plaintext
	}
	password := ui.Field{Type: ui.Password, Name: "password", Label: "Bind password"}
	if d.BindDN != "" {
		password.Help = "Leave it empty to keep the stored one, unless you change one of the fields above."
	}
	return []ui.Field{
		{Type: ui.TextArea, Rows: 2, Name: "servers", Label: "Servers", Value: strings.Join(d.Servers, "\n"), Placeholder: p.server, Required: true, Help: "One URL on each line. They are tried in order."},
		encryption,
		{
			Type: ui.TextArea, Code: true, Name: "caCertificate", Label: "CA certificate", Value: d.CACertificate, Placeholder: "-----BEGIN CERTIFICATE-----",
			Help: "As PEM text. Leave it empty if a public CA has issued the servers' certificates.",
		},
		{Name: "bindDN", Label: "Bind DN", Value: d.BindDN, Placeholder: p.bindDN, Help: "The service account that searches for users. Leave it empty for anonymous searches."},
		password,
		{Name: "baseDN", Label: "Base DN", Value: d.BaseDN, Placeholder: p.baseDN, Required: true, Help: "The entry below which the users are."},
	}
}

func advancedFields(d wire.LDAPDirectory, p preset) []ui.Field {
	if d.LoginAttributes == nil {
		d.LoginAttributes = []string{"mail"}
	}
	connections := ui.Field{Type: ui.Integer, Name: "connections", Label: "Connections", Placeholder: "8"}
	if d.Connections != 0 {
		connections.Value = strconv.Itoa(d.Connections)
	}
	list := func(name, label string, values []string, help string) ui.Field {
		return ui.Field{Name: name, Label: label, Value: strings.Join(values, ", "), Help: help}
	}
	return []ui.Field{
		{Type: ui.Select, Name: "type", Label: "Server type", Value: cmp.Or(d.Type, "generic"), Options: []ui.Option{
			{Value: "generic", Label: "OpenLDAP or another server"}, {Value: activeDirectory, Label: "Active Directory"},
		}},
		{Name: "userAttribute", Label: "Username attribute", Value: d.UserAttribute, Placeholder: p.userAttribute},
		list("loginAttributes", "Other login attributes", d.LoginAttributes, "Users can also enter one of these to sign in."),
		{Name: "filter", Label: "User filter", Value: d.Filter, Placeholder: "(objectClass=person)", Code: true},
		list("attributes", "Additional attributes", d.Attributes, "Sojourn always reads names, the email address, the phone number and groups."),
		list("ignoredAttributes", "Ignored attributes", d.IgnoredAttributes, "If you ignore one that holds authenticators, users can sign in without those."),
		list("writable", "Writable attributes", d.Writable, "Include userPassword to let users change their passwords."),
		{Type: ui.Select, Name: "nestedGroups", Label: "Nested groups", Value: cmp.Or(string(d.NestedGroups), "auto"), Options: []ui.Option{
			{Value: "auto", Label: "Only in Active Directory"}, {Value: "true", Label: "Always"}, {Value: "false", Label: "Never"},
		}},
		{Type: ui.Select, Name: "groupNames", Label: "Group names", Value: cmp.Or(d.GroupNames, p.groupNames), Options: []ui.Option{
			{Value: "dn", Label: "Distinguished names"}, {Value: "short", Label: "Short names"},
		}},
		{Name: "groupBaseDN", Label: "Group base DN", Value: d.GroupBaseDN, Help: "The entry whose groups get short names. Active Directory does not need it."},
		{Name: "lockoutDuration", Label: "Lockout duration", Value: d.LockoutDuration, Help: "OpenLDAP's pwdLockoutDuration, such as 15m. Leave it empty if a lock does not expire."},
		connections,
		{Name: "timeout", Label: "Timeout", Value: d.Timeout, Placeholder: "5s"},
	}
}
