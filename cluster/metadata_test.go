package cluster

import (
	"encoding/hex"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"pgregory.net/rapid"

	"sojourn/cluster/placement"
)

func sampleMetadata() metadata {
	return metadata{
		oldestProtocol: 1,
		started:        time.UnixMicro(1_790_000_000_000_000),
		leaving:        true,
		member: placement.Member{
			ID: "0123456789abcdef0123456789abcdef", Name: "node-1",
			Address: "10.0.0.1:8700", HTTP: "[fd00::1]:8080",
			Store: "fedcba9876543210fedcba9876543210", Cluster: [16]byte{1, 2, 3, 15: 9},
			Expect: 3, Protocol: 2, Draining: true, Starting: true, Disk: 2,
		},
	}
}

func TestMetadataRoundTrip(t *testing.T) {
	want := sampleMetadata()
	want.member.Zone, want.member.Standby, want.member.ClockSkewed = "northamerica-northeast1-a", true, true
	b, err := want.encode()
	if err != nil {
		t.Fatal(err)
	}
	got, err := decodeMetadata(string(want.member.ID), b)
	if err != nil || got != want {
		t.Fatalf("decoded %+v, %v\nwant %+v", got, err, want)
	}
	// A later version may add fields at the end.
	got, err = decodeMetadata(string(want.member.ID), append(b, 7, 7))
	if err != nil || got != want {
		t.Fatalf("with a later field: %+v, %v", got, err)
	}
}

func TestEpochIsGossipedWithAndWithoutZone(t *testing.T) {
	for _, zone := range []string{"", "a"} {
		want := sampleMetadata()
		want.member.Zone, want.member.Epoch = zone, 1<<37+5
		b, err := want.encode()
		if err != nil || len(b) != want.encodedSize() {
			t.Fatalf("encoded %d bytes, %v; want %d", len(b), err, want.encodedSize())
		}
		if got, err := decodeMetadata(string(want.member.ID), b); err != nil || got != want {
			t.Errorf("decoded %+v, %v\nwant %+v", got, err, want)
		}
	}
}

// TestMetadataFitsMemberlistLimit checks that encoded metadata never exceeds 512 bytes, above which memberlist panics.
func TestMetadataFitsMemberlistLimit(t *testing.T) {
	if maxMetadataSize > memberlist.MetaMaxSize {
		t.Fatalf("metadata may have %d bytes, but memberlist accepts only %d", maxMetadataSize, memberlist.MetaMaxSize)
	}
	rapid.Check(t, func(t *rapid.T) {
		text := func(name string, upTo int) string {
			return strings.Repeat("x", rapid.IntRange(0, upTo).Draw(t, name))
		}
		r := sampleMetadata()
		r.member.ID = placement.MemberID(text("id", 80))
		r.member.Name, r.member.Store = text("name", 80), text("store", 80)
		r.member.Zone = text("zone", 80)
		r.member.Address, r.member.HTTP = text("address", 200)+":1", text("http", 200)+":1"
		b, err := r.encode()
		if err != nil {
			if !errors.Is(err, errMetadata) || b != nil {
				t.Fatalf("encode returned %d bytes and %v, want no bytes and errMetadata", len(b), err)
			}
			return
		}
		if len(b) > maxMetadataSize {
			t.Fatalf("encoded %d bytes, more than maxMetadataSize", len(b))
		}
	})
}

// Release 0.3.0 ignores the flags for standby and clock skew, so it must see such members as
// starting.
func TestStandbyOrSkewedLooksStartingToOldReleases(t *testing.T) {
	for _, standby := range []bool{false, true} {
		want := sampleMetadata()
		want.member.Starting, want.member.Standby, want.member.ClockSkewed = false, standby, !standby
		b, err := want.encode()
		if err != nil || b[1]&flagStarting == 0 {
			t.Fatalf("encoded %x, %v; want the starting flag", b, err)
		}
		if got, err := decodeMetadata(string(want.member.ID), b); err != nil || got != want {
			t.Errorf("decoded %+v, %v\nwant %+v", got, err, want)
		}
	}
}

// A server with the longest name, address and zone that the configuration allows can gossip.
func TestLongestServerMetadataFits(t *testing.T) {
	md := sampleMetadata()
	md.member.Name, md.member.Zone = strings.Repeat("n", maxName), strings.Repeat("z", maxZone)
	md.member.Address = strings.Repeat("a", maxAddress-2) + ":1"
	md.member.HTTP = "[fe80:1111:2222:3333:4444:5555:6666:7777%interface-name0]:65535"
	if _, err := md.encode(); err != nil {
		t.Fatal(err)
	}
}

func TestInvalidMetadataIsRejected(t *testing.T) {
	for _, c := range []struct {
		name  string
		spoil func(*metadata)
		want  string
	}{
		{"no id", func(r *metadata) { r.member.ID = "" }, "no id"},
		{"long id", func(r *metadata) { r.member.ID = placement.MemberID(strings.Repeat("i", 65)) }, "id has 65 bytes"},
		{"long name", func(r *metadata) { r.member.Name = strings.Repeat("n", 64) }, "name has 64 bytes"},
		{"long zone", func(r *metadata) { r.member.Zone = strings.Repeat("z", 64) }, "zone has 64 bytes"},
		{"line break in name", func(r *metadata) { r.member.Name = "a\nb" }, "unprintable character '\\n'"},
		{"name not UTF-8", func(r *metadata) { r.member.Name = "\xff" }, "is not UTF-8"},
		{"no address", func(r *metadata) { r.member.Address = "" }, "address"},
		{"address without host", func(r *metadata) { r.member.Address = ":8700" }, "no host"},
		{"address without port", func(r *metadata) { r.member.Address = "a:" }, "needs a port"},
		{"address with port 0", func(r *metadata) { r.member.Address = "a:0" }, "needs a port"},
		{"http address without port", func(r *metadata) { r.member.HTTP = "a" }, "http address"},
		{"expect", func(r *metadata) { r.member.Expect = 256 }, "expect 256"},
		{"no protocol", func(r *metadata) { r.oldestProtocol = 0 }, "protocol 0 to 2"},
		{"protocols the wrong way round", func(r *metadata) { r.oldestProtocol = 3 }, "protocol 3 to 2"},
		{"started long ago", func(r *metadata) { r.started = time.UnixMicro(-1) }, "before 1970"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := sampleMetadata()
			c.spoil(&r)
			if _, err := r.encode(); err == nil || !errors.Is(err, errMetadata) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want errMetadata with %q", err, c.want)
			}
		})
	}
}

func TestTruncatedMetadata(t *testing.T) {
	b, err := sampleMetadata().encode()
	if err != nil {
		t.Fatal(err)
	}
	for n := range b {
		if _, err := decodeMetadata("id", b[:n]); !errors.Is(err, errMetadata) {
			t.Errorf("decoding %d of %d bytes: got %v, want errMetadata", n, len(b), err)
		}
	}
	b[0]++
	if _, err := decodeMetadata("id", b); !errors.Is(err, errMetadata) {
		t.Errorf("decoding version %d: got %v, want errMetadata", b[0], err)
	}
}

func FuzzRecord(f *testing.F) {
	whole, err := sampleMetadata().encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add("id", whole)
	f.Add("id", whole[:40])
	f.Add("", []byte{})
	f.Fuzz(func(t *testing.T, id string, b []byte) {
		r, err := decodeMetadata(id, b)
		if err != nil {
			return
		}
		again, err := r.encode()
		if err != nil {
			t.Fatalf("decoded %+v, which cannot be encoded: %v", r, err)
		}
		if len(again) > maxMetadataSize || len(again) > len(b) {
			t.Fatalf("%d bytes grew to %d when encoded again", len(b), len(again))
		}
		if twice, err := decodeMetadata(id, again); err != nil || twice != r {
			t.Fatalf("%+v changed in a round trip to %+v, %v", r, twice, err)
		}
	})
}

// TestMetadataFormat checks the encoding of the example in DESIGN.md.
func TestMetadataFormat(t *testing.T) {
	r := metadata{oldestProtocol: 1, started: time.Unix(1, 0), member: placement.Member{ID: "x", Store: "s1", Name: "a", Address: "h:1", Expect: 3, Protocol: 1}}
	b, err := r.encode()
	if err != nil {
		t.Fatal(err)
	}
	want := "01 00 0001 0001 03 " + strings.Repeat("00", 16) + " 00000000000f4240  02 7331  01 61  03 683a31  00"
	if got := hex.EncodeToString(b); got != strings.ReplaceAll(want, " ", "") {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
