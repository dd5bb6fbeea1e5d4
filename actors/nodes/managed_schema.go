package nodes

import (
	"slices"
	"strings"

	"sojourn/internal/users/identity"
)

// schemaAttribute says how an attribute of a managed user is asked for.
type schemaAttribute struct {
	Name, Title string
	// Flag is one that is true or false; all others are texts.
	Flag     bool
	Required bool
}

// schema are the attributes that a managed user has before anybody adds some.
func schema() []schemaAttribute {
	return []schemaAttribute{
		{Name: "userName", Title: "Username", Required: true},
		{Name: "givenName", Title: "First Name", Required: true},
		{Name: "sn", Title: "Last Name", Required: true},
		{Name: "mail", Title: "Email Address", Required: true},
		{Name: "displayName", Title: "Display Name"},
		{Name: "description", Title: "Description"},
		{Name: "telephoneNumber", Title: "Telephone Number"},
		{Name: "postalAddress", Title: "Address 1"},
		{Name: "address2", Title: "Address 2"},
		{Name: "city", Title: "City"},
		{Name: "postalCode", Title: "Postal Code"},
		{Name: "country", Title: "Country"},
		{Name: "stateProvince", Title: "State/Province"},
		{Name: "accountStatus", Title: "Status"},
		{Name: "preferences/updates", Title: "Send me news and updates", Flag: true},
		{Name: "preferences/marketing", Title: "Send me special offers and services", Flag: true},
	}
}

// attributeOf finds an attribute by its name, with a slash for one in an object. One
// that nobody has described is a text with its name as title.
func attributeOf(name string) schemaAttribute {
	for _, a := range schema() {
		if a.Name == name {
			return a
		}
	}
	return schemaAttribute{Name: name, Title: name}
}

// isShown reports whether people see an attribute, and may give it: none that a managed user's
// schema hides, and none by which this server knows an account, its role, its links or its devices.
func isShown(attribute string) bool {
	top, _, _ := strings.Cut(attribute, "/")
	hidden := []string{
		"_id", "_rev", "_meta", "consentedMappings", "effectiveApplications", "effectiveAssignments",
		"effectiveGroups", "effectiveRoles", "lastSync", "memberOfOrgIDs", identity.AttributeAgent,
	}
	return !isSecret(attribute) && !slices.Contains(hidden, top) && !identity.IsSystemAttribute(top) && !identity.GrantsRole(top) && !identity.IsLinkAttribute(top) &&
		!strings.HasSuffix(strings.ToLower(top), "deviceprofiles")
}

// isComplete reports whether every attribute that a managed user must have is among
// those that were collected.
func isComplete(collected func(name string) any) bool {
	for _, a := range schema() {
		if a.Required && len(texts(collected(a.Name))) == 0 {
			return false
		}
	}
	return true
}
