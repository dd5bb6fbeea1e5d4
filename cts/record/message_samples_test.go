package record_test

import (
	"encoding/json"
	"strings"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func noon() time.Time { return time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC) }

func sentSession() session.Session {
	return session.Session{
		ID: session.ID{1}, Journey: [16]byte{2}, Created: noon(), LastAccess: noon(),
		Principal: session.Principal{Realm: "/", Username: "u"}, Policy: session.Policy{MaxIdle: time.Minute},
	}
}

// requests returns one request of each kind, with the encoding that every release must read.
func requests() []struct {
	name    string
	request record.Message
	golden  string
} {
	id := session.ID{9}
	who := identity.Identity{Realm: "/", Name: "u"}
	d := realm.Document{Kind: "tree", Realm: "/", ID: "L", Rev: "0", Body: json.RawMessage("{}")}
	write := func(o record.Operation) record.Message { return record.WriteRequest{Operation: o} }
	return []struct {
		name    string
		request record.Message
		golden  string
	}{
		{
			"create", write(record.Create{Session: sentSession(), Replaces: &id}),
			"01010103010109000000000000000000000000000000010000000000000000000000000000000200000000000000000000000000000018ea0da41e9d800018ea0da41e9d80000080e0ba84bf03000000012f0175000000",
		},
		{
			"create within a quota", write(record.Create{Session: session.Session{}, Quota: realm.Quota{Limit: 300, Action: realm.DenyAccess}}),
			"010110" + "ac02" + "03" + "0301" + "00" + strings.Repeat("00", 32) + "80000000000000008000000000000000" + "00000000" + "00" + "000000" + "00" + "00",
		},
		{
			"create and release a permit", write(record.Create{Release: &record.UpdateIdentity{
				Realm: "/", Name: "u", Change: identity.SettlePermit{Journey: identity.Digest{9}, CheckID: 258, Outcome: identity.Correct, ClientAddress: "p"},
			}}),
			"010112" + "012f" + "0175" + "0170" + "09000000000000000000000000000000" + "0000000000000102" +
				"0301" + "00" + strings.Repeat("00", 32) + "80000000000000008000000000000000" + "00000000" + "00" + "000000" + "00" + "00",
		},
		{
			"delete", write(record.DeleteSessions{Reason: session.Logout, IDs: []session.ID{id}}),
			"010102040180000000000000000109000000000000000000000000000000",
		},
		{
			"delete for a reason", write(record.DeleteSessions{Reason: session.Upgraded, IDs: []session.ID{id}}),
			"01010204020280000000000000000109000000000000000000000000000000",
		},
		{
			"write documents", write(record.WriteDocuments{Writes: []realm.DocumentWrite{{Document: d}, {Document: realm.Document{Kind: "tree", Realm: "/", ID: "M"}, Delete: true}}}),
			"01011102" + "10" + "0a01" + "0474726565" + "012f" + "014c" + "0130" + "027b7d" + "0b" + "0b01" + "0474726565" + "012f" + "014d",
		},
		{
			"put token", write(record.PutToken{Put: token.Put{Kind: token.Journey, ID: token.ID{9}, Seq: 2, Expires: noon(), Body: []byte("b")}}),
			"01010d1101" + "8000000000000000" + "01" + "09000000000000000000000000000000" + "0000000000000002" + "18ea0da41e9d8000" + "0162",
		},
		{
			"deny", write(record.RevokeSessions{Reason: session.Logout, Revocations: []session.Revocation{{ID: id, Until: noon()}}}),
			"01010e1201" + "01" + "8000000000000000" + "01" + "09000000000000000000000000000000" + "18ea0da41e9d8000",
		},
		{
			"deny user", write(record.RevokeBefore{Key: session.UserKey("/", "u"), Before: noon(), Until: noon()}),
			"01010f1301" + "012f" + "0175" + "18ea0da41e9d8000" + "18ea0da41e9d8000",
		},
		{
			"properties", write(record.ChangeProperties{ID: id, Changes: map[string]string{"a": ""}}),
			"01010307010900000000000000000000000000000001016100",
		},
		{
			"latest",
			record.LastAccessRequest{IDs: []session.ID{id}},
			"0107" + "01" + "09000000000000000000000000000000",
		},
		{
			"touch", write(record.Touch{Accesses: []record.Access{{ID: id, At: noon()}}}),
			"0101040501010900000000000000000000000000000018ea0da41e9d8000",
		},
		{
			"put identity", write(record.StoreIdentity{Identity: who, CreateOnly: true}),
			"0101050108017b227265616c6d223a222f222c226e616d65223a2275227d",
		},
		{
			"update identity, status", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.SetStatus{Status: identity.Inactive}}),
			"010107012f0175017b22537461747573223a22496e616374697665227d",
		},
		{
			"update identity, login", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.CountLogin{}}),
			"010107012f0175027b7d",
		},
		{
			"update identity, failure", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.CountFailure{At: noon(), Policy: realm.Lockout{Failures: 3}}}),
			"010107012f0175037b224174223a22323032362d31312d32315431323a30303a30305a222c22506f6c696379223a7b22456e61626c6564223a66616c73652c224661696c75726573223a332c2257696e646f77223a302c224475726174696f6e223a302c224d756c7469706c696572223a302c225761726e4166746572223a307d7d",
		},
		{
			"update identity, clear", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.ClearFailures{}}),
			"010107012f0175047b7d",
		},
		{
			"update identity, retries", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.SetRetries{Node: "n", Count: 2}}),
			"010107012f0175057b224e6f6465223a226e222c22436f756e74223a327d",
		},
		{
			"update identity, password", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.SetPassword{Hash: "$2b$x"}}),
			"010107012f0175067b2248617368223a222432622478227d",
		},
		{
			"update identity, hash", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.ReplaceHash{From: "a", To: "b"}}),
			"010107012f0175077b2246726f6d223a2261222c22546f223a2262227d",
		},
		{
			"update identity, attributes", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.SetAttributes{Attributes: map[string][]string{"mail": {"x"}}}}),
			"010107012f0175087b2241747472696275746573223a7b226d61696c223a5b2278225d7d7d",
		},
		{
			"update identity, matched", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.CompareAndSet{Fingerprint: identity.Digest{1}, At: noon(), Status: identity.Inactive}}),
			"010107012f01750d7b225365656e223a223031303030303030303030303030303030303030303030303030303030303030222c224174223a22323032362d31312d32315431323a30303a30305a222c22537461747573223a22496e616374697665227d",
		},
		{
			"update identity, retry", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.CountRetry{Node: "n", Limit: 2}}),
			"010107012f01750a7b224e6f6465223a226e222c224c696d6974223a327d",
		},
		{
			"update identity, reserve", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.ReservePermit{
				Journey: identity.Digest{1}, CheckID: 2, At: noon(), Policy: realm.Lockout{Failures: 3},
			}}),
			"010107012f01750b7b224a6f75726e6579223a223031303030303030303030303030303030303030303030303030303030303030222c22417474656d7074223a7b2273746570223a302c22616e7377657273223a223030303030303030303030303030303030303030303030303030303030303030227d2c2252756e223a322c224174223a22323032362d31312d32315431323a30303a30305a222c22506f6c696379223a7b22456e61626c6564223a66616c73652c224661696c75726573223a332c2257696e646f77223a302c224475726174696f6e223a302c224d756c7469706c696572223a302c225761726e4166746572223a307d7d",
		},
		{
			"update identity, settle", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.SettlePermit{
				Journey: identity.Digest{1}, CheckID: 2, Outcome: identity.Wrong, Until: noon(),
			}}),
			"010107012f01750c7b224a6f75726e6579223a223031303030303030303030303030303030303030303030303030303030303030222c2252756e223a322c2256657264696374223a322c22556e74696c223a22323032362d31312d32315431323a30303a30305a227d",
		},
		{
			"update identity, once", write(record.UpdateIdentity{Realm: "/", Name: "u", Change: identity.Once{
				Key: identity.Digest{1}, Until: noon(), Change: identity.CountLogin{},
			}}),
			"010107012f01750901000000000000000000000000000000000000006b0187c0027b7d",
		},
		{
			"delete identity", write(record.DeleteIdentity{Realm: "/", Name: "u"}),
			"0101080901012f0175",
		},
		{
			"transaction", write(record.Transaction{
				Users: []identity.Write{
					{Realm: "/", Name: "u", Record: &who, IfUnchanged: &identity.CompareAndSet{At: noon()}, Exempt: identity.UniqueID},
					{Realm: "/", Name: "v", Change: identity.CountLogin{}},
				},
				Documents: []realm.ConditionalWrite{{DocumentWrite: realm.DocumentWrite{Document: d}, Precondition: realm.Precondition{IfMatch: "7"}, MustExist: true}},
				Cutoffs:   []record.UserCutoff{{Realm: "/", Username: "u", Keep: id, Before: noon()}},
				Attached:  []realm.DocumentWrite{{Document: d}},
				Jobs:      []token.Put{{Kind: token.Script, ID: token.ID{1}, Expires: noon(), Body: []byte("b")}},
			}),
			"010119" + "0000" + "02" +
				"012f01750002011a08017b227265616c6d223a222f222c226e616d65223a2275227d00" +
				"480d7b225365656e223a223030303030303030303030303030303030303030303030303030303030303030222c224174223a22323032362d31312d32315431323a30303a30305a227d" +
				"012f017600000003027b7d00" +
				"01100a010474726565012f014c0130027b7d0001370100" +
				"01012f01750900000000000000000000000000000018ea0da41e9d8000800000000000000000" +
				"01100a010474726565012f014c0130027b7d" +
				"012d110180000000000000000601000000000000000000000000000000000000000000000018ea0da41e9d80000162",
		},
		{
			"logout", write(record.Logout{
				Reason: session.Logout, ServerSide: []session.ID{id}, ClientSide: []session.Revocation{{ID: id, Until: noon()}},
				Grants:        []record.RevokeBefore{{Key: session.UserKey("/", "u"), Before: noon(), Until: noon()}},
				Notifications: []token.Put{{Kind: token.Script, ID: token.ID{1}, Expires: noon(), Body: []byte("b")}},
			}),
			"01011c" + "01" + "0109000000000000000000000000000000" + "010900000000000000000000000000000018ea0da41e9d8000" +
				"01161301012f017518ea0da41e9d800018ea0da41e9d8000" +
				"012d110180000000000000000601000000000000000000000000000000000000000000000018ea0da41e9d80000162",
		},
		{
			"staged write", write(record.StagedWrite{Staged: record.Staged{ID: token.ID{1}, Parts: 2}}),
			"01011b" + "01000000000000000000000000000000" + "0000000000000002",
		},
		{
			"shorten cutoff", write(record.ShortenCutoff{Key: session.ServerSideKey("/", "u"), Before: noon(), Until: noon()}),
			"01011a18010973657373696f6e732f017518ea0da41e9d800018ea0da41e9d8000",
		},
		{
			"put document", write(record.StoreDocument{Document: d, Precondition: realm.Precondition{IfMatch: "7"}}),
			"0101090001370a010474726565012f014c0130027b7d",
		},
		{
			"delete document", write(record.RemoveDocument{Kind: "tree", Realm: "/", ID: "L", Precondition: realm.Precondition{IfNoneMatch: true}}),
			"01010a01000b010474726565012f014c",
		},
		{
			"remove", write(record.RemoveMember{Store: "A"}),
			"01010b0141",
		},
		{
			"promote", write(record.PromoteMember{Store: "A"}),
			"01010c0141",
		},
		{
			"term",
			record.TermRequest{Term: 7, LeaseDuration: time.Second, From: "A", LeaderLeaseDuration: time.Millisecond},
			"01080000000000000007000000003b9aca0000000000000f42400141",
		},
		{
			"term with extension",
			record.TermRequest{Term: 7, LeaseDuration: time.Second, LeaderLeaseDuration: time.Millisecond, Extend: true},
			"011e0000000000000007000000003b9aca0000000000000f424000",
		},
		{
			"renew with delays",
			record.LeaseRequest{From: "A", Applied: 5, LeaseDuration: time.Second, AcceptsReadIndex: true, LeaderRoundTrip: 1, QuorumRoundTrip: 2, Flush: 3},
			"011f0000000000000005000000003b9aca000141000000000000000100000000000000020000000000000003",
		},
		{
			"read index",
			record.LeaseResponse{Term: 7, RequiredIndex: 9, ReadIndexOnly: true},
			"015500000000000000070000000000000009",
		},
		{
			"lost",
			record.LeaderLostRequest{Leader: "A", Term: 7},
			"010900000000000000070141",
		},
		{
			"renew",
			record.LeaseRequest{From: "A", Applied: 5, LeaseDuration: time.Second},
			"01030000000000000005000000003b9aca000141",
		},
		{
			"barrier",
			record.BarrierRequest{Tombstones: []record.Tombstone{{ID: id, Index: 4}}, Applied: 3},
			"0104000000000000000301090000000000000000000000000000000000000000000004",
		},
		{
			"promise",
			record.BootstrapVoteRequest{Candidate: "A", ExpectedMembers: 3, Votes: []string{"A", "B"}},
			"0105014100000000000000030201410142",
		},
		{
			"status",
			record.StatusRequest{},
			"0106",
		},
		{"fingerprint request", record.FingerprintRequest{Index: 5}, "0122" + "0000000000000005"},
		{
			"fingerprint",
			record.FingerprintResponse{Epoch: 1, Fingerprint: record.Fingerprint{Index: 2, Entry: 3, Totals: record.Totals{Count: 4, Sum: 5}}},
			"015e" + "0000000000000001" + "0000000000000002" + "0000000000000003" + "0000000000000004" + "0000000000000005",
		},
		{"site", record.SiteRequest{PauseFor: time.Second}, "0114" + "000000003b9aca00"},
		{
			"take over",
			record.TakeOverRequest{Epoch: 1, PrimaryIndex: 2, SyncedAt: noon(), Members: []string{"A"}},
			"0115" + "0000000000000001" + "0000000000000002" + "18ea0da41e9d8000" + "010141",
		},
		{
			"parted",
			record.LeaseReleaseRequest{From: "A", Term: 7},
			"010a00000000000000070141",
		},
		{
			"departure",
			record.DepartureRequest{From: "A"},
			"010e0141",
		},
		{
			"departure pending",
			record.DepartureResponse{Pending: true},
			"015001",
		},
	}
}

func answers() []struct {
	name   string
	answer record.Message
	golden string
} {
	x := sentSession()
	d := realm.Document{Kind: "tree", Realm: "/", ID: "L", Rev: "12", Body: json.RawMessage("{}")}
	who := identity.Identity{Realm: "/", Name: "u"}
	return []struct {
		name   string
		answer record.Message
		golden string
	}{
		{
			"nothing",
			record.OperationResult{},
			"014100000000000000000000000000",
		},
		{
			"session",
			record.OperationResult{Session: &x, Index: 9, Existed: true},
			"0141000000000000000901000144030100010000000000000000000000000000000200000000000000000000000000000018ea0da41e9d800018ea0da41e9d80000080e0ba84bf03000000012f01750000000000",
		},
		{
			"found",
			record.OperationResult{Found: []bool{true, false}},
			"0141000000000000000000020100000000",
		},
		{
			"document",
			record.OperationResult{Document: &d},
			"0141000000000000000000000001110a010474726565012f014c023132027b7d00",
		},
		{
			"identity",
			record.OperationResult{Identity: &who},
			"0141000000000000000000000000011a08017b227265616c6d223a222f222c226e616d65223a2275227d",
		},
		{
			"token",
			record.OperationResult{Swapped: true, Token: &token.Token{Kind: token.Journey, ID: token.ID{9}, Seq: 2, Index: 5, Expires: noon(), Body: []byte("b")}},
			"0148" + "01" + "01" + "09000000000000000000000000000000" + "0000000000000002" + "0000000000000005" + "18ea0da41e9d8000" + "0162",
		},
		{
			"ended",
			record.OperationResult{Index: 9, Ended: []session.Session{{ID: session.ID{1}}}},
			"0149" + "01" + "3d" + "0301" + "00" + "01" + strings.Repeat("00", 31) + "80000000000000008000000000000000" + "00000000" + "00" + "000000" + "00" + "00" +
				"0000000000000009" + "00" + "00" + "000000",
		},
		{
			"accesses",
			record.LastAccessResponse{At: []time.Time{noon(), {}}},
			"014a" + "02" + "18ea0da41e9d8000" + "0000000000000000",
		},
		{
			"term",
			record.TermResponse{Term: 7, ConfigIndex: 3, QuietFor: time.Second},
			"014200000000000000070000000000000003000000003b9aca00",
		},
		{
			"term, who led before",
			record.TermResponse{Term: 7, ConfigIndex: 3, QuietFor: time.Second, PrevTerm: 5, PrevLeader: "A"},
			"014b00000000000000070000000000000003000000003b9aca0000000000000000050141",
		},
		{
			"site",
			record.SiteResponse{
				Store: "A", Name: "a", Role: record.RolePrimary, Epoch: 1, PrimaryIndex: 3, LogEnd: record.EntryID{Term: 4, Index: 5}, LeaderSilence: 6, SyncedAt: noon(),
				Promotion: record.Promotion{
					Epoch: 1, MissingEntries: 7, At: noon(), SyncedAt: noon(), Source: "B", SourceName: "b",
					Applied: record.EntryID{Term: 8, Index: 9}, Inherited: []record.EntryID{{Term: 10, Index: 11}}, Members: []string{"A"},
				},
			},
			"015a" + "0141" + "0161" + "0000000000000002" + "0000000000000001" + "0000000000000003" + "00000000000000040000000000000005" + "0000000000000006" + "18ea0da41e9d8000" +
				"0000000000000001" + "0000000000000007" + "18ea0da41e9d800018ea0da41e9d8000" + "0142" + "0162" +
				"00000000000000080000000000000009" + "01000000000000000a000000000000000b" + "010141",
		},
		{
			"lost",
			record.LeaderLostResponse{Lost: true, Term: 8, LastTerm: 7, LastIndex: 9},
			"014c01000000000000000800000000000000070000000000000009",
		},
		{
			"lease",
			record.LeaseResponse{Term: 7, RequiredIndex: 9},
			"014300000000000000070000000000000009",
		},
		{
			"done",
			record.Ack{},
			"0144",
		},
		{
			"condition",
			record.StatusResponse{Store: "A", Name: "a", Term: 7, Leader: "B", Applied: 9, LeaseRemaining: time.Second, LivePeers: []string{"A", "B"}},
			"014601410161000000000000000701420000000000000009000000003b9aca000201410142",
		},
		{
			"failure", &record.Failure{Code: record.CodeConflict, Text: "x", RetryAfter: time.Second, Unknown: true},
			"01470801000000003b9aca000178",
		},
	}
}
