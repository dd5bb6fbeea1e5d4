// Package amimport moves the configuration of a PingAM deployment through the REST API, for the command line and
// the console.
//
// The objects of an export are sorted into realms. In each, they become units: documents that are stored together,
// such as a journey with its nodes, and that can need other units. The server validates them in a dry run of its
// configuration API. Each unit that it refuses becomes a blocker, and so does each unit that needs one, until the
// server accepts the rest. That is then stored in one transaction per realm.
package amimport
