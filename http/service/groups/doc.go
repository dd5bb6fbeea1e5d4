// Package groups manages the groups of realms whose users are in the embedded store.
//
// A membership is a value of the user's isMemberOf attribute, and the store indexes users by group. A
// group's description and ID are in a document. A group exists if it has a document or any user is in
// it, so memberships that were written as plain attributes need no migration. The first change through
// this package stores the document.
//
// A change of a group or of memberships is one transaction (Change). The exception is deleting or
// renaming a group (a removal), which rewrites any number of users.
// The group's document is therefore first marked as being removed, and is deleted only after the last
// user has left the group. While the mark exists, the name stays taken and the group accepts no
// changes, and a job finishes the work if the request does not: see Service.FinishRemoval.
//
// Rules in the configuration name groups. They have both names from the first transaction of a rename to its last
// (config.GroupRename), and keep the name of a deleted group.
//
// The package does not authorize callers. Any group may carry a role, so only administrators of the
// realm may call the methods that make changes.
package groups
