// Package groups manages the groups of realms whose users are in the embedded store.
//
// A membership is a value of the user's isMemberOf attribute, and the store indexes users by group. A
// group's description and ID are in a document. A group exists if it has a document or any user is in
// it, so memberships that were written as plain attributes need no migration. The first change through
// this package stores the document.
//
// Deleting or renaming a group (a removal) rewrites every user in the group, which cannot be atomic.
// The group's document is therefore first marked as being removed, and is deleted only after the last
// user has left the group. While the mark exists, the name stays taken and the group accepts no
// changes, and any cluster member can continue the work: see Service.FinishRemovals.
//
// The package does not authorize callers. Any group may carry a role, so only administrators of the
// realm may call the methods that make changes.
package groups
