package keycloak

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

// Plan is what a Keycloak realm becomes in Sojourn.
type Plan struct {
	Settings []Setting
	// Journeys names the files of built-in journeys that replace the realm's login features.
	Journeys []string
	Groups   []Group
	// Clients and Providers hold documents of the configuration API. They contain secrets.
	Clients, Providers []Document
	// LeftOut describes the parts of the Keycloak realm that have no equivalent in Sojourn. Warnings
	// describes what the operator has to do. Neither contains a secret.
	LeftOut, Warnings []string
}

// Setting is the value of a realm setting, which a settings document and a dotted path identify.
type Setting struct {
	Document, Path string
	Value          any
}

// Group is a group of users.
type Group struct{ Name, Description string }

// Document is an OAuth client or an identity provider.
type Document struct {
	Name string
	Body map[string]any
}

// translator builds the Plan of one realm.
type translator struct {
	Plan
	realm object
	flows flows
}

// Translate returns the plan for a realm. groups is the operator's mapping of Keycloak's groups, as
// for the import of the users. It returns an error if the realm cannot be moved.
func Translate(realm *Realm, groups identity.GroupMapping) (Plan, error) {
	t := &translator{realm: newObject(realm.fields)}
	switch {
	case !realm.hasSettings():
		return Plan{}, fmt.Errorf("the export has only users of the realm %.80q: pass the directory that also has its file NAME-realm.json", realm.Name)
	case !t.realm.flag("enabled", true):
		return Plan{}, fmt.Errorf(`the realm %.80q is disabled in Keycloak, and its users could log in after the import: to import it anyway, set "enabled" to true in the export`, realm.Name)
	}
	t.flows = readFlows(t.realm)
	t.translateSettings(realm.usersNeedMFA)
	t.translateGroups(t.realm.objects("groups"), "", groups)
	for _, client := range t.realm.objects("clients") {
		t.translateClient(client, realm.Name)
	}
	for _, provider := range t.realm.objects("identityProviders") {
		t.translateProvider(provider)
	}
	t.chooseJourneys()
	t.reportRest()
	if len(realm.UserFiles) == 0 {
		t.warn(`the export has no users: create it with "kc.sh export", because the admin console's export omits users and secrets`)
	}
	return t.Plan, nil
}

func (t *translator) leaveOut(format string, args ...any) {
	t.LeftOut = append(t.LeftOut, fmt.Sprintf(format, args...))
}

// leaveOutAll adds to the import report a list of Keycloak items that have no equivalent in Sojourn,
// unless the list is empty.
func (t *translator) leaveOutAll(what string, names []string) {
	if len(names) > 0 {
		t.leaveOut("%s: %s", what, strings.Join(names, ", "))
	}
}

func (t *translator) warn(format string, args ...any) {
	t.Warnings = append(t.Warnings, fmt.Sprintf(format, args...))
}

// translateGroups adds the Keycloak groups below the path parent to the plan. It gives them the same
// names as package userfile does when it imports their users.
func (t *translator) translateGroups(groups []object, parent string, mapping identity.GroupMapping) {
	for _, group := range groups {
		group.ignore("id", "path", "parentId", "subGroupCount", "access")
		path := parent + "/" + group.text("name")
		names, isMapped := mapping[path]
		if !isMapped {
			if names, isMapped = mapping[userfile.GroupName(path)]; !isMapped {
				names = []string{userfile.GroupName(path)}
			}
		}
		for _, name := range names {
			if err := identity.CheckGroupName(name); err != nil {
				t.leaveOut("group %.80q: %v", path, err)
			} else {
				t.Groups = append(t.Groups, Group{name, group.text("description")})
			}
		}
		subgroups := group.objects("subGroups")
		t.leaveOutAll("group "+path, group.unread())
		t.translateGroups(subgroups, path, mapping)
	}
}

// reportRest lists the parts of the realm that the translation has not used.
func (t *translator) reportRest() {
	r := t.realm
	roles := r.child("roles")
	t.leaveOutAll("realm roles (applications receive groups instead)", slices.DeleteFunc(roles.names("realm"), func(name string) bool {
		return name == "offline_access" || name == "uma_authorization" || strings.HasPrefix(name, "default-roles-")
	}))
	clientRoles := roles.child("client")
	for _, client := range slices.Sorted(maps.Keys(clientRoles.fields)) {
		if !isBuiltInClient(client, r.text("realm")) {
			t.leaveOutAll("roles of client "+client, clientRoles.names(client))
		}
	}
	t.leaveOutAll("client scopes and their mappers", r.names("clientScopes"))
	t.leaveOutAll("identity provider mappers", r.names("identityProviderMappers"))
	t.leaveOutAll("custom authentication flows (write them as journeys)", t.flows.custom)
	components := r.child("components")
	t.leaveOutAll("user federation and its users (configure LDAP in Sojourn)", components.names("org.keycloak.storage.UserStorageProvider"))
	t.leaveOutAll("signing keys (applications fetch Sojourn's keys by discovery)", components.names("org.keycloak.keys.KeyProvider"))
	t.leaveOutAll("components", components.unread())
	if len(r.child("smtpServer").fields) > 0 {
		t.leaveOut("the SMTP server (set mail.host and mail.from in Sojourn's configuration file)")
	}
	var defaults []string
	for _, action := range r.objects("requiredActions") {
		if action.flag("defaultAction", false) && action.flag("enabled", true) {
			defaults = append(defaults, action.text("alias"))
		}
	}
	t.leaveOutAll("required actions for new users", defaults)
	r.ignore("id", "realm", "keycloakVersion", "defaultRole", "browserFlow", "registrationFlow", "directGrantFlow", "resetCredentialsFlow", "clientAuthenticationFlow",
		"dockerAuthenticationFlow", "firstBrokerLoginFlow", "otpSupportedApplications")
	t.leaveOutAll("realm attributes", r.child("attributes").unread())
	t.leaveOutAll("realm settings without an equivalent", r.unread())
	t.warn(`Keycloak's admin roles are not imported: to appoint administrators, run "sojourn users promote NAME"`)
}
