package node

// Help documents a node type for the authors of journeys. The REST schemas and the node reference
// are generated from it. It is built with the registry, and is neither stored nor read during a login.
//
// Descriptions are complete sentences, with names and values in backticks.
type Help struct {
	Category Category
	// Purpose explains what the node does and what it requires.
	Purpose string
	// Attributes holds the help text for each configuration attribute, by name, including its unit.
	// The text omits what the attribute's declaration already specifies: the default, allowed
	// values, minimum, and whether it is required or secret.
	Attributes map[string]string
	// Outcomes maps the name of each outcome that does not depend on the node's configuration to
	// its help text. It may be empty if the node has only the outcome Next, or if the field Purpose
	// already explains the outcomes True and False.
	Outcomes map[string]string
	// Example holds the YAML lines that the documentation shows as a typical configuration of the
	// node. Leave out the key "type". Leave out the key "then", which connects outcomes to nodes,
	// if the example login should continue with the node's first outcome.
	Example []string
}

// NoEffect describes an attribute that is read only so that exports from AM can be imported.
const NoEffect = "Accepted for compatibility with PingAM, but has no effect."

// Category groups node types in the reference. Its value is the heading.
type Category string

// The categories of node types.
const (
	CategoryInput     Category = "User input"
	CategoryAccounts  Category = "Passwords and accounts"
	CategoryMFA       Category = "Multi-factor authentication (MFA)"
	CategoryProfile   Category = "Registration and profile"
	CategoryProviders Category = "Identity providers (social login)"
	CategoryDevices   Category = "Devices"
	CategoryThings    Category = "Internet of Things (IoT)"
	CategoryExternal  Category = "External services"
	CategoryFlow      Category = "Pages, flow and state"
	CategoryResults   Category = "Sessions, cookies and redirects"
	CategoryScripts   Category = "Scripts"
)

// ListCategories returns all categories of node types, in the order in which the reference
// documentation lists them.
func ListCategories() []Category {
	return []Category{
		CategoryInput, CategoryAccounts, CategoryMFA, CategoryProfile, CategoryProviders, CategoryDevices,
		CategoryThings, CategoryExternal, CategoryFlow, CategoryResults, CategoryScripts,
	}
}
