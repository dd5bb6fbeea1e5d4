package wire

import "time"

// Promotion reports how a standby site became the primary site, and how far behind it was.
type Promotion struct {
	// AlreadyPromoted is true if an earlier request had already made the standby site the primary
	// site.
	AlreadyPromoted bool      `json:"alreadyPromoted"`
	PromotedAt      time.Time `json:"promotedAt"`
	// Source names the standby member that had the most up-to-date raft log at the failover. The
	// new primary site continues from that log.
	Source string `json:"source"`
	// Members lists the names of the standby members that took part in the failover that made their
	// site the primary site.
	Members []string `json:"members"`
	// SyncedAt is the last time at which the standby site had received every write of the former
	// primary site. Behind is the number of seconds from then until the failover; writes from that
	// period may be lost. Both are nil if unknown.
	SyncedAt *time.Time `json:"syncedAt"`
	Behind   *float64   `json:"behind"`
	// MissingEntries is the number of the former primary site's raft log entries that the standby
	// site knew of but lacked at the failover. It is a lower bound on the loss, because the primary
	// site may have accepted more writes after the sites last had contact.
	MissingEntries uint64 `json:"missingEntries"`
}
