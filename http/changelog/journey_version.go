package changelog

import "time"

// JourneyVersion describes one retained version of a journey.
type JourneyVersion struct {
	// Number counts the journey's versions, starting at 1.
	Number int `json:"version"`
	// Time, Author, AuthorRealm and Via are like those of a Change. They are zero if the version was
	// not recorded when it was published, for example by an earlier release.
	Time        time.Time `json:"time,omitzero"`
	Author      string    `json:"author,omitempty"`
	AuthorRealm string    `json:"authorRealm,omitempty"`
	Via         Via       `json:"via,omitempty"`
	Note        string    `json:"note,omitempty"`
	// RestoredFrom is the number of the version that a rollback has restored.
	RestoredFrom int `json:"restoredFrom,omitempty"`
	// ChangedWith names another journey whose publication has changed a shared script or node.
	ChangedWith string `json:"changedWith,omitempty"`
	// TooLarge is true if the content was not retained, so the version cannot be compared or restored.
	TooLarge bool `json:"tooLarge,omitempty"`
	// Current is true for the version that new logins use.
	Current bool `json:"current,omitempty"`
}

// JourneyDifference lists the tree, nodes and scripts that differ between two versions of a journey.
// From is zero if the journey did not exist.
type JourneyDifference struct {
	From    int      `json:"from"`
	To      int      `json:"to"`
	Objects []Object `json:"objects"`
}

// RollbackRequest asks to publish an earlier version of a journey again.
type RollbackRequest struct {
	Version int    `json:"version"`
	Note    string `json:"note,omitempty"`
	// DryRun only reports what the rollback would do.
	DryRun bool `json:"dryRun,omitempty"`
	// Force restores a version even if it has validation errors.
	Force bool `json:"force,omitempty"`
}

// Rollback is the result of a RollbackRequest.
type Rollback struct {
	// Version is the number of the new version, or zero if the journey already had that content.
	Version int `json:"version"`
	// AffectedJourneys names the other journeys that change, because they share a restored script or node.
	AffectedJourneys []string `json:"affectedJourneys,omitempty"`
	// Warnings describes errors in scripts, and secrets that have to be set again.
	Warnings []string `json:"warnings,omitempty"`
}
