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
	// KeepAccess makes the request fail with status 422 if it would certainly lock administrators out.
	KeepAccess bool `json:"keepAccess,omitempty"`
}

// Publication is the effect of storing a whole journey or rolling it back.
type Publication struct {
	// Version is the number of the new version, or zero if the journey already had that content.
	Version int `json:"version"`
	// AffectedJourneys names the other journeys that change, because they share a script or node.
	AffectedJourneys []string `json:"affectedJourneys,omitempty"`
	// Warnings describes errors in scripts, and secrets that have to be set again.
	Warnings []string `json:"warnings,omitempty"`
	Lockout  Lockout  `json:"lockout,omitzero"`
}

// Preview is the effect that storing a whole journey would have.
type Preview struct {
	Publication

	// Objects lists the tree, nodes and scripts that would differ, without the values of secrets.
	Objects []Object `json:"objects"`
	// Unchanged is true if the stored journey has exactly this content, including secrets and positions.
	Unchanged bool `json:"unchanged,omitempty"`
}

// Lockout describes how a change affects the journeys with which administrators sign in. It is zero if the
// change affects none of them.
type Lockout struct {
	// Journeys names those that change, possibly through an inner journey, a shared node or a script.
	Journeys []string `json:"journeys,omitempty"`
	// Problems describes what would newly prevent administrators from signing in with them.
	Problems []string `json:"problems,omitempty"`
	// Certain is true if the change is certain to lock administrators out, and false if it only may.
	Certain bool `json:"certain,omitempty"`
	// UndoVersion is the version of the changed journey to roll back to, or zero if the journey is new.
	UndoVersion int `json:"undoVersion,omitempty"`
}
