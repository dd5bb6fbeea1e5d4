package record

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cluster/placement"
)

func TestTraceRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in := Trace{Tree: rapid.String().Draw(t, "tree"), NoSession: rapid.Bool().Draw(t, "noSession")}
		copy(in.Version[:], rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "version"))
		if rapid.Bool().Draw(t, "request") {
			in.Request = node.Request{
				Locales:    []string{"de"},
				Parameters: map[string][]string{"goto": {rapid.StringMatching(`[ -~]{0,40}`).Draw(t, "goto")}},
			}
		}
		in.Attribution = journey.Attribution{VersionNumber: rapid.IntRange(0, 300).Draw(t, "number"), Application: rapid.StringMatching(`[ -~]{0,9}`).Draw(t, "application")}
		for i := range rapid.IntRange(0, 5).Draw(t, "members") {
			in.Set = append(in.Set, placement.MemberID(fmt.Sprintf("%032x", i)))
		}
		raw, err := in.Encode()
		if err != nil {
			t.Fatal(err)
		}
		out, err := DecodeTrace(raw, nil)
		if len(raw) <= MaxTraceBytes && (err != nil || !reflect.DeepEqual(in, out)) {
			t.Fatalf("%+v became %+v, %v", in, out, err)
		}
	})
}

func FuzzDecodeTrace(f *testing.F) {
	seed, err := Trace{Tree: "Login", Set: register.ReplicaSet{"one"}, Request: node.Request{Locales: []string{"en"}}}.Encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Fuzz(func(t *testing.T, raw []byte) {
		decoded, err := DecodeTrace(raw, nil)
		if err != nil {
			return
		}
		again, err := decoded.Encode()
		if err != nil {
			t.Fatal(err)
		}
		twice, err := DecodeTrace(again, nil)
		if err != nil || !reflect.DeepEqual(decoded, twice) {
			t.Fatalf("%+v became %+v, %v", decoded, twice, err)
		}
		if bytes.Contains(again, []byte("headers")) {
			t.Fatal("a trace holds headers")
		}
	})
}
