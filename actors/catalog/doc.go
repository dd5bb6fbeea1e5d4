// Package catalog caches the realms of a cluster: their settings, aliases, OAuth clients and
// compiled journeys (plans).
//
// Entries stay cached until the catalog is notified that the stored documents have changed. A login
// uses the journey version that it started with. Each version is therefore saved in the replicated
// store before its first login starts, and is retained until its last login has expired.
package catalog
