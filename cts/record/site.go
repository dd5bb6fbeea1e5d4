package record

import "time"

// EntryID identifies a raft log entry by its term and index.
type EntryID struct{ Term, Index uint64 }

func (p *EntryID) serialize(c *recordCodec) { c.SerializeUint64(&p.Term, &p.Index) }

// MaxInheritedTerms limits Promotion.Inherited.
const MaxInheritedTerms = 1024

// Promotion describes how a standby site became the primary site. Every promoted member stores it
// as JSON in its data directory.
type Promotion struct {
	// Epoch identifies the promotion, and is higher for a later one. It is 0 in the zero value,
	// which stands for no promotion.
	Epoch uint64
	At    time.Time
	// Source is the store ID of the member whose log the site continues, and SourceName is its name.
	Source, SourceName string
	// Applied is the last entry that the source had applied. Inherited holds the last entry of each
	// term in the rest of its log, oldest first.
	Applied   EntryID
	Inherited []EntryID
	// SyncedAt is the last time at which the site had every write of the former primary site, or
	// zero if that is unknown. MissingEntries counts the later log entries that are known to be lost.
	SyncedAt       time.Time
	MissingEntries uint64
	// Members lists the store IDs of the standby members that took part.
	Members []string
}

func (p *Promotion) serialize(c *recordCodec) {
	c.SerializeUint64(&p.Epoch, &p.MissingEntries)
	c.serializeTime(&p.At)
	c.serializeTime(&p.SyncedAt)
	c.Serialize(&p.Source, &p.SourceName)
	p.Applied.serialize(c)
	serializeList(c, &p.Inherited, MaxInheritedTerms, 16, func(end *EntryID) { end.serialize(c) })
	c.serializeStoreIDs(&p.Members)
}

// SiteRole is the part that a member can play in the promotion of a standby site.
type SiteRole uint64

// The roles of a member. The numbers are part of the wire format.
const (
	// RoleJoining is the role of a member that has not received the cluster's data yet.
	RoleJoining SiteRole = 0
	// RoleStandby is the role of a member that can be promoted.
	RoleStandby SiteRole = 1
	// RolePrimary is the role of a full member.
	RolePrimary SiteRole = 2
)

// SiteRequest asks a member for its SiteResponse. If PauseFor is positive, a standby member first
// stops receiving the raft log for that long, so that its response stays true. The request requires
// protocol 9.
type SiteRequest struct{ PauseFor time.Duration }

func (SiteRequest) kind() byte { return kindSiteRequest }

func (req SiteRequest) serialize(c *recordCodec) Message {
	c.serializeDuration(&req.PauseFor)
	return req
}

// TakeOverRequest makes a standby member the first voter of a new epoch, unless it has left Epoch.
// The other fields are copied to the Promotion. The response is a SiteResponse. The request
// requires protocol 9.
type TakeOverRequest struct {
	Epoch    uint64
	SyncedAt time.Time
	// PrimaryIndex is the highest log index that the primary site is known to have applied.
	PrimaryIndex uint64
	Members      []string
}

func (TakeOverRequest) kind() byte { return kindTakeOverRequest }

func (req TakeOverRequest) serialize(c *recordCodec) Message {
	c.SerializeUint64(&req.Epoch, &req.PrimaryIndex)
	c.serializeTime(&req.SyncedAt)
	c.serializeStoreIDs(&req.Members)
	return req
}

// SiteResponse is a member's state, as far as it matters for the promotion of a standby site.
type SiteResponse struct {
	Store, Name string
	Role        SiteRole
	Epoch       uint64
	LogEnd      EntryID
	// LeaderSilence is the time since the member last heard from a raft leader.
	LeaderSilence time.Duration
	// PrimaryIndex is the highest log index that the member knows the primary site to have applied.
	PrimaryIndex uint64
	// SyncedAt is the last time at which a standby member had every write, or zero if unknown.
	SyncedAt time.Time
	// Promotion is the last promotion of this member.
	Promotion Promotion
}

func (SiteResponse) kind() byte { return kindSiteResponse }

func (resp SiteResponse) serialize(c *recordCodec) Message {
	c.Serialize(&resp.Store, &resp.Name)
	c.SerializeUint64((*uint64)(&resp.Role), &resp.Epoch, &resp.PrimaryIndex)
	resp.LogEnd.serialize(c)
	c.serializeDuration(&resp.LeaderSilence)
	c.serializeTime(&resp.SyncedAt)
	resp.Promotion.serialize(c)
	return resp
}
