// Package nodes implements the built-in node types from which journeys are built. nodes.go lists
// them. Each type consists of a struct that holds its configuration, a function that returns its
// node.Type, and a Process method. File names start with the category:
//
//	ask_*       prompts for the user or the client
//	account_*   checking and changing accounts, and emailing their owners
//	object_*    registration and profile updates (PingAM's managed objects)
//	mfa_*       second factors: TOTP, HOTP, passkeys, one-time and recovery codes
//	push_*      push notifications
//	stepup_*    the built-in step-up authentication journeys
//	social_*    login through external identity providers
//	device_*    device profiles, and keys that mobile apps bind to devices
//	thing_*     IoT devices that authenticate with a private key
//	external_*  calls to external HTTP services
//	flow_*      control flow and metrics
//	result_*    the session, cookies and response that a login produces
//	script_*    nodes that run scripts
//
// Each type has a describe function next to it, which returns its node.Help. help.go has the
// descriptions that several types share.
//
// The other files hold shared code. user.go finds the user that a node acts on. signed_token.go
// parses JWTs signed by IoT devices and mobile apps. managed_* defines the managed object, which in
// Sojourn is a user with the attributes of PingIDM's managed/user. A nested attribute is stored
// under its path, such as "preferences/updates".
package nodes
