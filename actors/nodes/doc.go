// Package nodes has the node types that trees can be made of. nodes.go lists them; each is a
// struct of what a configuration says, a function that returns its node.Type, and Process.
//
//	ask_*      questions to the user, or to the client
//	account_*  an account is looked at or changed, or its owner is written to
//	object_*   what AM calls a managed object: the user's entry with all that a journey has collected
//	mfa_*      a second factor
//	device_*   what devices tell of themselves, and the keys that applications have on them
//	thing_*    things that log in by a key of their own
//	outside_*  other servers
//	flow_*     the way of a journey, and its measurement
//	ending_*   what the end of a journey carries
//	script_*   scripts of a realm
//
// Each type has a describe function next to it, which returns its node.Help. help.go has the
// descriptions that several types share.
//
// Three things are shared. user.go finds the user of whom a node speaks. signed_token.go reads what
// things and applications have signed. managed_* says what a managed object is here: a user, with
// the attributes that IDM's managed/user has. Its nested attributes stand in an identity under their
// path, such as "preferences/updates".
package nodes
