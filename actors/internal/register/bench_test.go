package register

import (
	"testing"

	"sojourn/cluster/placement"
)

func benchRecord() *Record {
	return &Record{
		Epoch: Epoch{300, alpha}, Seq: 7, Replicas: ReplicaSet{alpha, beta, "0123456789abcdef0123456789abcdef"},
		Expires: 1_700_000_000, Body: make([]byte, 1024),
	}
}

func BenchmarkPromise(b *testing.B) {
	s := Acceptor{Record: benchRecord()}
	e := Epoch{301, beta}
	b.ReportAllocs()
	for b.Loop() {
		if _, p := s.Promise(e); !p.OK {
			b.Fatal("refused")
		}
	}
}

func BenchmarkAccept(b *testing.B) {
	s := Acceptor{Record: benchRecord()}
	r := s.Record.Next(s.Record.Epoch)
	b.ReportAllocs()
	for b.Loop() {
		if _, a := s.Accept(r); !a.OK {
			b.Fatal("refused")
		}
	}
}

func BenchmarkQuorum(b *testing.B) {
	r := benchRecord()
	b.ReportAllocs()
	for b.Loop() {
		if !IsQuorum(r, func(m placement.MemberID) bool { return m != alpha }, nil) {
			b.Fatal("no quorum")
		}
	}
}

// BenchmarkRound measures a leader's vote counting for one step.
func BenchmarkRound(b *testing.B) {
	r := benchRecord()
	yes := AcceptResponse{OK: true, Epoch: r.Epoch}
	b.ReportAllocs()
	for b.Loop() {
		n := NewAcceptRound(r, nil)
		n.AddResponse(alpha, yes)
		if n.AddResponse(beta, yes); !n.Committed() || n.CannotCommit() {
			b.Fatal("not committed")
		}
	}
}

func BenchmarkEncode(b *testing.B) {
	r := benchRecord()
	b.ReportAllocs()
	for b.Loop() {
		r.Encode()
	}
}

// BenchmarkReadRecord measures how long a replica takes to decode a step's record.
func BenchmarkReadRecord(b *testing.B) {
	raw := benchRecord().Encode()
	known := map[string]placement.MemberID{}
	names := func(encoded []byte) placement.MemberID {
		if id, ok := known[string(encoded)]; ok {
			return id
		}
		known[string(encoded)] = DecodeMemberID(encoded)
		return known[string(encoded)]
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, err := DecodeRecord(raw, names); err != nil {
			b.Fatal(err)
		}
	}
}
