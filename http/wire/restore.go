package wire

import "time"

// RealmRestore reports the result of restoring a realm or a single user from a backup.
type RealmRestore struct {
	Realm string `json:"realm"`
	User  string `json:"user,omitempty"`
	// Made is when the backup was created, or nil if unknown.
	Made *time.Time `json:"made,omitempty"`
	// Done is true if the restore was applied, and false for a dry run.
	Done      bool     `json:"done"`
	Realms    Restored `json:"realms"`
	Users     Restored `json:"users"`
	Documents Restored `json:"documents"`
}

// Restored counts the objects that a restore recreates (Back), reverts to their backed-up state
// (Changed), and deletes because they are newer than the backup (Gone).
type Restored struct {
	Back    int `json:"back"`
	Changed int `json:"changed"`
	Gone    int `json:"gone"`
}
