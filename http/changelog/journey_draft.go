package changelog

import (
	"encoding/json"
	"time"
)

// JourneyDraft is the unpublished state of a journey, which a realm's administrators share. No login runs on it.
type JourneyDraft struct {
	Journey string `json:"_id"`
	// Rev changes with every write.
	Rev string `json:"_rev"`
	// Author is the user who made the last write, or "operator". Time is the time of that write.
	Author string    `json:"author"`
	Time   time.Time `json:"time"`
	// Content is a JSON object that the API does not interpret. Lists omit it.
	Content json.RawMessage `json:"content,omitempty"`
}
