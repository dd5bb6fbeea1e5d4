// Package changelog defines the history of configuration changes: its entries, the difference between
// two versions of an object, queries, the stored format, and what is retained when the history is full.
// It does no I/O. The server records the history in the replicated store.
package changelog

import (
	"encoding/json"
	"time"
)

// Change is one entry of the history: what one write did to the objects of one realm.
type Change struct {
	// ID sorts the history from newest to oldest (see NewID).
	ID    string    `json:"_id"`
	Time  time.Time `json:"time"`
	Realm string    `json:"realm"`
	Origin
	Objects []Object `json:"objects"`
	// Merged is the number of changes that this entry summarizes, or zero for a single change.
	Merged int `json:"merged,omitempty"`
	// RemovedBefore is the number of the realm's earlier changes that were removed because the history
	// was full. Only the realm's oldest entry has it.
	RemovedBefore int `json:"removedBefore,omitempty"`
}

// MainObject returns the object that represents the change c in a list. That is the changed realm or
// journey if c includes one, because the other objects are then its parts. Otherwise it is the first
// object.
func (c Change) MainObject() (main Object) {
	for i, o := range c.Objects {
		if i == 0 || o.Kind == "realm" || o.Kind == "tree" && main.Kind != "realm" && main.Kind != "tree" {
			main = o
		}
	}
	return main
}

// Origin identifies who made a change, and how.
type Origin struct {
	// Author is a username, "client/ID" for a service client, "operator" for the holder of the cluster
	// secret, or empty if no administrator made the change. AuthorRealm is the user's or client's realm.
	Author      string `json:"author,omitempty"`
	AuthorRealm string `json:"authorRealm,omitempty"`
	Via         Via    `json:"via"`
	// Transaction is the request's ID in the server's logs.
	Transaction string `json:"transactionId,omitempty"`
}

// Via is the interface through which a change was made.
type Via string

// The interfaces. The command line is recognized by its User-Agent header, which any caller can send.
const (
	ViaConsole     Via = "console"
	ViaCommandLine Via = "cli"
	ViaREST        Via = "rest"
	ViaFiles       Via = "files"
	ViaLogin       Via = "login"  // a journey, for example when it copies groups from an identity provider
	ViaServer      Via = "server" // a background task
)

// Vias returns all interfaces through which a change can be made, such as the console.
func Vias() []Via { return []Via{ViaConsole, ViaCommandLine, ViaREST, ViaFiles, ViaLogin, ViaServer} }

// Operation is what a change did to an object.
type Operation string

// The operations. Restored applies only to KindBackup.
const (
	Created  Operation = "created"
	Modified Operation = "modified"
	Deleted  Operation = "deleted"
	Restored Operation = "restored"
)

// Kinds of objects that are not configuration documents. All other kinds are a realm.DocumentKind.
const (
	KindRole   = "role"   // a user's administrative role; the ID is the username
	KindBackup = "backup" // the whole store
)

// Kinds returns the kinds of objects that the history records.
func Kinds() []string {
	return []string{
		"realm", "settings", "global", "client", "forwardAuthApp", "identityProvider", "tree", "node", "script", "emailTemplate", "webhook", "mailServer",
		"publicUrl", "ldapDirectory", "authModule", "authChain", "resourceType", "policySet", "policy", "agent", "keys", "group", KindRole, KindBackup,
	}
}

// Object describes the change of one object.
type Object struct {
	Kind string `json:"kind"`
	ID   string `json:"id"`
	// Name is a script's or group's name or a node's type, if that differs from ID.
	Name      string    `json:"name,omitempty"`
	Operation Operation `json:"operation"`
	Fields    []Field   `json:"fields,omitempty"`
	// Incomplete is true if changed fields were left out to save space.
	Incomplete bool `json:"incomplete,omitempty"`
}

// Field is the difference in one attribute of an object.
type Field struct {
	// Path is the attribute's dotted path, such as "dynamic.maxIdleTime".
	Path string `json:"path"`
	// Before and After are absent if the attribute was not set, and for a secret.
	Before json.RawMessage `json:"before,omitempty"`
	After  json.RawMessage `json:"after,omitempty"`
	Secret bool            `json:"secret,omitempty"`
	// Excerpt is true if the values were too long, so that Before and After are lists of the lines
	// that were removed and added, possibly shortened.
	Excerpt bool `json:"excerpt,omitempty"`
}

// Page is one page of a query's results, newest first. Next is the Query.After of the following page,
// or empty if this is the last page.
type Page struct {
	Changes []Change `json:"result"`
	Next    string   `json:"pagedResultsCookie"`
}
