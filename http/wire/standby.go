package wire

import "time"

// Promotion reports how a standby site became the primary site, and how far behind it was.
type Promotion struct {
	// AlreadyPromoted is true if an earlier request promoted the site.
	AlreadyPromoted bool      `json:"alreadyPromoted"`
	PromotedAt      time.Time `json:"promotedAt"`
	// Source is the name of the member with the most advanced raft log, which the site continues.
	Source string `json:"source"`
	// Members lists the names of the standby members that took part.
	Members []string `json:"members"`
	// SyncedAt is the last time at which the site had every write of the former primary site, and
	// Behind is the number of seconds from then until the promotion. Both are nil if unknown.
	SyncedAt *time.Time `json:"syncedAt"`
	Behind   *float64   `json:"behind"`
	// MissingEntries is the number of raft log entries that are known to be lost. More are lost if
	// the former primary site accepted writes after its last contact with the standby site.
	MissingEntries uint64 `json:"missingEntries"`
}
