package record

// Fingerprint identifies what one member has applied at a raft log index. Members with the same
// history have the same fingerprint at every index. A zero field is unknown.
type Fingerprint struct {
	Index uint64
	// Entry is a hash of the term and data of the log entry.
	Entry uint64
	// Totals describes the database after the entry was applied.
	Totals Totals
}

// Contradicts reports whether two fingerprints prove that their members have different histories.
func (f Fingerprint) Contradicts(other Fingerprint) bool {
	return f.Index == other.Index && (knownToDiffer(f.Entry, other.Entry) || knownToDiffer(f.Totals, other.Totals))
}

func knownToDiffer[T comparable](a, b T) bool {
	var unknown T
	return a != b && a != unknown && b != unknown
}

// FingerprintRequest asks a member for its Fingerprint at Index, or at its last applied index if
// that is lower. The request requires protocol 10.
type FingerprintRequest struct{ Index uint64 }

func (FingerprintRequest) kind() byte { return kindFingerprintRequest }

func (req FingerprintRequest) serialize(c *recordCodec) Message {
	c.SerializeUint64(&req.Index)
	return req
}

// FingerprintResponse is the response to a FingerprintRequest.
type FingerprintResponse struct {
	// Epoch is the member's epoch. Histories of different epochs differ by design.
	Epoch uint64
	Fingerprint
}

func (FingerprintResponse) kind() byte { return kindFingerprintResponse }

func (resp FingerprintResponse) serialize(c *recordCodec) Message {
	c.SerializeUint64(&resp.Epoch, &resp.Index, &resp.Entry, &resp.Totals.Count, &resp.Totals.Sum)
	return resp
}
