package nodes

import (
	"slices"
	"strings"

	"sojourn/internal/users/identity"
)

// schemaAttribute describes a user profile attribute, for prompting and validation.
type schemaAttribute struct {
	Name, Title string
	// IsBool marks a boolean attribute. All other attributes are strings.
	IsBool   bool
	Required bool
}

// userSchema returns the predefined attributes of a user profile.
func userSchema() []schemaAttribute {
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
		{Name: "preferences/updates", Title: "Send me news and updates", IsBool: true},
		{Name: "preferences/marketing", Title: "Send me special offers and services", IsBool: true},
	}
}

// lookupSchemaAttribute returns the schema of a user attribute. A nested attribute is named by its
// slash-separated path. An unknown attribute is treated as a string whose title is its name.
func lookupSchemaAttribute(name string) schemaAttribute {
	for _, a := range userSchema() {
		if a.Name == name {
			return a
		}
	}
	return schemaAttribute{Name: name, Title: name}
}

// isUserEditable reports whether users may see and enter an attribute. It excludes secrets,
// attributes that PingIDM's user schema hides, and attributes that hold the account's identity,
// role, identity provider links or devices.
func isUserEditable(attribute string) bool {
	top, _, _ := strings.Cut(attribute, "/")
	hidden := []string{
		"_id", "_rev", "_meta", "consentedMappings", "effectiveApplications", "effectiveAssignments",
		"effectiveGroups", "effectiveRoles", "lastSync", "memberOfOrgIDs", identity.AttributeAgent,
	}
	return !isSecretAttribute(attribute) && !slices.Contains(hidden, top) && !identity.IsSystemAttribute(top) && !identity.GrantsRole(top) && !identity.IsLinkAttribute(top) &&
		!strings.HasSuffix(strings.ToLower(top), "deviceprofiles")
}

// hasRequiredAttributes reports whether getAttribute returns a value for every attribute that the
// user schema requires.
func hasRequiredAttributes(getAttribute func(name string) any) bool {
	for _, a := range userSchema() {
		if a.Required && len(toStrings(getAttribute(a.Name))) == 0 {
			return false
		}
	}
	return true
}
