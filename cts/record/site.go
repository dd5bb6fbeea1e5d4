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
	// Epoch numbers the promotions of a standby site to the primary site: a later promotion has a
	// higher epoch. Zero means that no promotion has happened.
	Epoch uint64
	At    time.Time
	// Source is the store ID of the standby member whose copy of the raft log became the log of the
	// promoted site. SourceName is that member's name.
	Source, SourceName string
	// Applied is the last raft log entry that the source member, whose log the promoted site
	// continues, had applied at the promotion. Inherited describes that member's remaining,
	// unapplied entries by listing the last entry of each term, oldest first.
	Applied   EntryID
	Inherited []EntryID
	// SyncedAt is the last time at which the promoted standby site had every write of the former
	// primary site, or zero if that is unknown. MissingEntries counts the later log entries that
	// are known never to have reached the standby site.
	SyncedAt       time.Time
	MissingEntries uint64
	// Members lists the store IDs of the standby members that took part in promoting their site to
	// the primary site.
	Members []string
}

// serialize encodes or decodes the record of how a standby site became the primary site, depending
// on the direction of the codec c. Decoding fills in p.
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
	// RoleStandby is the role of a member of a standby site, which holds a copy of the cluster's
	// data and can be promoted to replace the primary site.
	RoleStandby SiteRole = 1
	// RolePrimary is the role of a member of the primary site, which serves requests, as opposed to
	// a member of a standby site.
	RolePrimary SiteRole = 2
)

// SiteRequest asks a member for its SiteResponse. If PauseFor is positive, a standby member first
// stops receiving the raft log for that long, so that its response stays true.
type SiteRequest struct{ PauseFor time.Duration }

func (SiteRequest) kind() byte { return kindSiteRequest }

func (req SiteRequest) serialize(c *recordCodec) Message {
	c.serializeDuration(&req.PauseFor)
	return req
}

// TakeOverRequest makes a standby member the first voter of a new epoch, unless it has left Epoch.
// The other fields are copied to the Promotion. The response is a SiteResponse.
type TakeOverRequest struct {
	Epoch    uint64
	SyncedAt time.Time
	// PrimaryIndex is the highest raft log index that the primary site is known to have applied. It
	// shows how many entries the standby site loses by taking over.
	PrimaryIndex uint64
	Members      []string
}

func (TakeOverRequest) kind() byte { return kindTakeOverRequest }

// serialize encodes or decodes the request that makes a standby member the first voter of its
// promoted site, depending on the direction of the codec c. It returns the request with any decoded
// fields set.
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
	// PrimaryIndex is the highest raft log index that the primary site has applied, as far as the
	// responding member knows.
	PrimaryIndex uint64
	// SyncedAt is the last time at which the responding standby member had received every write of
	// the primary site, or zero if that is unknown.
	SyncedAt time.Time
	// Promotion describes the last time that the responding member was promoted from a standby site
	// to the primary site. It is the zero value if that never happened.
	Promotion Promotion
}

func (SiteResponse) kind() byte { return kindSiteResponse }

// serialize encodes or decodes the state that a member reports for the promotion of a standby site,
// depending on the direction of the codec c. It returns the response with any decoded fields set.
func (resp SiteResponse) serialize(c *recordCodec) Message {
	c.Serialize(&resp.Store, &resp.Name)
	c.SerializeUint64((*uint64)(&resp.Role), &resp.Epoch, &resp.PrimaryIndex)
	resp.LogEnd.serialize(c)
	c.serializeDuration(&resp.LeaderSilence)
	c.serializeTime(&resp.SyncedAt)
	resp.Promotion.serialize(c)
	return resp
}
