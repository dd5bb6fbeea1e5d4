// Package factor knows the devices of users: how those that stand for a second factor are kept in an
// identity, which recovery codes stand for a lost one, and what is remembered of the devices that
// somebody logs in with. It is pure.
package factor
