package wire

// Group is a group of users, as the groups endpoint returns it. Fields with a leading underscore,
// other than _id and _rev, are specific to Sojourn.
type Group struct {
	Name        string   `json:"_id"`
	Rev         string   `json:"_rev"`
	Username    string   `json:"username"` // PingAM's field for the name of any identity
	Realm       string   `json:"realm"`
	CommonName  []string `json:"cn"`
	Description string   `json:"description,omitempty"`
	// StableID is a UUID that survives a rename. It is empty for a group that exists only as a
	// value of its members' isMemberOf attribute.
	StableID string `json:"_stableId,omitempty"`
	// Members is nil in query results, and for a group with more than 1,000 members.
	Members     *GroupMembers `json:"members,omitempty"`
	MemberCount int           `json:"_memberCount"`
	// Role is the administrative role that the realm's settings give the group's members.
	Role string `json:"_role,omitempty"`
	// Deleting is true, or RenamingTo is set, while the group's members are being removed or moved.
	Deleting   bool   `json:"_deleting,omitempty"`
	RenamingTo string `json:"_renamingTo,omitempty"`
}

// GroupMembers lists the usernames of a group's members.
type GroupMembers struct {
	Names []string `json:"uniqueMember"`
}

// GroupFields holds the fields to set in a group.
type GroupFields struct {
	// Description replaces the description, unless it is nil.
	Description *string `json:"description,omitempty"`
	// StableID is the ID for a group that has none yet. By default, the server generates one.
	StableID string `json:"_stableId,omitempty"`
}

// Membership is one member in a list of a group's members, or one group in a list of a user's groups.
type Membership struct {
	ID       string `json:"_id"` // the username or the group's name, whichever the list is of
	Username string `json:"username"`
	Group    string `json:"groupname"`
	// Providers lists the identity providers that grant the membership. It is empty for a
	// membership that no provider can withdraw.
	Providers []string `json:"_providers,omitempty"`
	// FullName and Email describe the user in a list of a group's members.
	FullName string `json:"_fullName,omitempty"`
	Email    string `json:"_email,omitempty"`
}

// GroupUsage reports the configuration of a realm that refers to a group by its name.
type GroupUsage struct {
	// Role is the administrative role of the group's members, if any.
	Role        string `json:"role,omitempty"`
	RequiresMFA bool   `json:"requiresMfa"`
	// ApplicationCount counts the active OAuth clients that list the group as an allowed group.
	// Applications lists the first 100 of them.
	ApplicationCount int                `json:"applicationCount"`
	Applications     []GroupApplication `json:"applications,omitempty"`
	// IdentityProviders lists the identity providers that map one of their groups to the group.
	IdentityProviders []string `json:"identityProviders,omitempty"`
}

// GroupApplication is an OAuth client that depends on a group.
type GroupApplication struct {
	ID   string `json:"_id"`
	Name string `json:"name"`
	// ForwardAuth is true if ID names a forward auth application instead of an OAuth client.
	ForwardAuth bool `json:"forwardAuth,omitempty"`
}
