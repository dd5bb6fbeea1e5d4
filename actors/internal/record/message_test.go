package record

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/redact"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// withDistinctFields returns a T in which every field has a distinct value, and the paths of those fields.
func withDistinctFields[T any](t *testing.T) (v T, paths []string) {
	t.Helper()
	n := 0
	var fill func(v reflect.Value, path string)
	fill = func(v reflect.Value, path string) {
		if !v.CanSet() { // unexported field
			return
		}
		n++
		switch at := v.Addr().Interface().(type) {
		case *time.Time:
			*at = time.Unix(int64(1_700_000_000+n), int64(n)).UTC()
			paths = append(paths, path)
			return
		case *error:
			*at = errors.New(path)
			paths = append(paths, path)
			return
		}
		switch v.Kind() {
		case reflect.Struct:
			for _, field := range reflect.VisibleFields(v.Type()) {
				// The fields of an embedded struct are visible too. ProofDiscarded is newer than the checksums of
				// TestEveryStateFieldRoundTrips, so that test sets it separately.
				if !field.Anonymous && field.Name != "ProofDiscarded" {
					fill(v.FieldByIndex(field.Index), path+"."+field.Name)
				}
			}
			return
		case reflect.Pointer:
			v.Set(reflect.New(v.Type().Elem()))
			fill(v.Elem(), path)
			return
		case reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), 2, 2))
			for i := range 2 {
				fill(v.Index(i), fmt.Sprintf("%s[%d]", path, i))
			}
			return
		case reflect.Array:
			for i := range v.Len() {
				v.Index(i).SetUint(uint64(byte(n + i)))
			}
		case reflect.Map:
			v.Set(reflect.MakeMap(v.Type()))
			for i := range 2 {
				item := reflect.New(v.Type().Elem()).Elem()
				fill(item, path+"{}")
				v.SetMapIndex(reflect.ValueOf(fmt.Sprintf("key %d of %s", i, path)), item)
			}
		case reflect.String:
			v.SetString(path)
		case reflect.Bool:
			v.SetBool(true)
		case reflect.Interface:
			v.Set(reflect.ValueOf(path))
		case reflect.Int, reflect.Int64:
			v.SetInt(int64(-n))
		case reflect.Uint8, reflect.Uint32, reflect.Uint64:
			v.SetUint(uint64(n))
		default:
			t.Fatalf("%s: no way to fill a %s", path, v.Type())
		}
		paths = append(paths, path)
	}
	fill(reflect.ValueOf(&v).Elem(), reflect.TypeFor[T]().Name())
	return v, paths
}

// TestEveryMessageFieldRoundTrips: a message with every field set survives a round trip. If a new field of a request or
// reply were not encoded, forwarded requests would behave differently from local ones.
func TestEveryMessageFieldRoundTrips(t *testing.T) {
	start, paths := withDistinctFields[ForwardedStart](t)
	start.Request.Username, start.Request.Password, start.Request.Answers = nil, nil, nil // never forwarded
	start.Request.Goal = nil                                                              // resolved to a tree before forwarding
	crosses(t, &start)
	advance, more := withDistinctFields[ForwardedStep](t)
	advance.Request.RepeatPrompt = false // such a request is never forwarded
	advance.Request.CutOffSession = nil  // becomes the session, or is ignored, before forwarding
	crosses(t, &advance)
	if n := len(paths) + len(more); n < 80 {
		t.Errorf("only %d fields were filled", n)
	}
	reply, _ := withDistinctFields[journey.Reply](t)
	reply.Done.Quota, reply.Done.FailureURL, reply.Done.Renamed = 0, "", false // used only where the session is created
	got, err := DecodeResponse(Response{Reply: reply}.Encode())
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got.Reply, reply) {
		t.Errorf("a reply came back as\n%#v\nwant\n%#v", got.Reply, reply)
	}
}

// TestEveryStateFieldRoundTrips: every field of a login's state that is needed between requests survives a round trip, in
// each format. The checksums must not change, because later releases read what this one writes.
func TestEveryStateFieldRoundTrips(t *testing.T) {
	want, _ := withDistinctFields[journey.State](t)
	want.Values.Transient, want.Transaction.Data = nil, nil
	want.HasStartNonce = false // used only before the first page is sent
	want.Request = node.Request{Locales: want.Request.Locales, Parameters: want.Request.Parameters}
	want.Login.Methods = account.Methods{}.With(account.Password, want.Started).With(account.TOTP, want.Started.Add(time.Minute))
	for format, wantSum := range map[journey.Format]string{journey.FormatJSON: "", journey.FormatBinary: "19a6b55783185181", journey.FormatWithLogin: "70d7012d30ef59d6"} {
		raw, err := want.Encode(format)
		if err != nil {
			t.Fatal(err)
		}
		kept := want
		if format == journey.FormatBinary {
			kept.Login, kept.Attribution = journey.Login{}, journey.Attribution{}
		}
		if got, err := journey.Decode(raw); err != nil || !reflect.DeepEqual(got, kept) {
			t.Errorf("a state of format %d came back as\n%+v, %v\nwant\n%+v", format, got, err, kept)
		}
		if sum := fmt.Sprintf("%x", sha256.Sum256(raw))[:16]; wantSum != "" && sum != wantSum {
			t.Errorf("the encoding of state format %d has changed: its checksum is %s", format, sum)
		}
	}
	want.Login.ProofDiscarded = true
	raw, err := want.Encode(journey.FormatWithLogin)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := journey.Decode(raw); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("a login with discarded proof came back as\n%+v, %v\nwant\n%+v", got.Login, err, want.Login)
	}
}

// TestReplicationMessagesRoundTrip: replication messages survive a round trip, and malformed ones are rejected.
func TestReplicationMessagesRoundTrip(t *testing.T) {
	epoch := register.Epoch{Counter: 7, Member: "0123456789abcdef0123456789abcdef"}
	for _, m := range []Message{
		&PrepareRequest{ID: journey.ID{1}, Epoch: epoch, Expires: 1_700_000_000},
		&AcceptRequest{Entries: []AcceptEntry{}},
		&AcceptRequest{Entries: []AcceptEntry{{journey.ID{1}, []byte("record")}, {journey.ID{2}, []byte{}}, {journey.ID{3}, nil}}},
		&StatsRequest{},
		&StatsRequest{Leaving: "0123456789abcdef0123456789abcdef"},
	} {
		raw, err := Encode(m)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Decode(raw); err != nil || !reflect.DeepEqual(got, m) {
			t.Errorf("%v came back as %#v, %v", m, got, err)
		}
	}
	for _, a := range []Response{
		{Promised: &PromiseResponse{OK: true, Epoch: epoch, Record: []byte("record")}},
		{Promised: &PromiseResponse{Epoch: register.Epoch{Counter: 1, Member: "one"}}},
		{Promised: &PromiseResponse{Finished: true}},
		{Accepted: []AcceptResult{}},
		{Accepted: []AcceptResult{{OK: true}, {Epoch: epoch}, {Finished: true}, {Full: true}}},
		{DelegatedRecord: []byte("record")},
		{Stats: &StatsResponse{}},
		{Stats: &StatsResponse{Waiting: 250_000, PendingRepairs: 3, Referencing: 2}},
	} {
		if got, err := DecodeResponse(a.Encode()); err != nil || !reflect.DeepEqual(got, a) {
			t.Errorf("%+v came back as %+v, %v", a.Promised, got.Promised, err)
		}
	}
	for name, raw := range map[string][]byte{
		"more copies than bytes": {Version, kindAccept, 9, 1},
		"too many copies":        append([]byte{Version, kindAccept, 0x81, 0x80, 0x01}, make([]byte, 20000)...),
		"a long name":            append([]byte{Version, kindStatsRequest, maxMemberIDBytes + 1}, make([]byte, maxMemberIDBytes+1)...),
		"no epoch":               append([]byte{Version, kindPrepare}, make([]byte, 16)...),
	} {
		if m, err := Decode(raw); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %v, %v", name, m, err)
		}
	}
	for name, raw := range map[string][]byte{
		"unknown flag":          {Version, kindPromised, 8, 0, 0, 0},
		"more answers than fit": {Version, kindAccepted, 9, 1},
	} {
		if a, err := DecodeResponse(raw); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %v, %v", name, a.Accepted, err)
		}
	}
}

// TestEncodingDistinguishesNilFromEmpty: the encoding distinguishes nil from empty, because nodes do.
func TestEncodingDistinguishesNilFromEmpty(t *testing.T) {
	crosses(t, &ForwardedStart{})
	crosses(t, &ForwardedStep{})
	crosses(t, &ForwardedStep{Request: journey.ResumeRequest{
		Ref:     journey.Ref{Trace: []byte{}},
		Answers: []callback.Answer{{Values: []any{}}, {}},
		Request: node.Request{Locales: []string{}, Parameters: map[string][]string{"a": nil, "b": {}}, Session: map[string]string{}},
		Session: &session.Session{},
	}})
	for _, reply := range []journey.Reply{{}, {Ask: &journey.Ask{}}, {Done: &journey.Done{Details: map[string]string{}}}} {
		if got, err := DecodeResponse(Response{Reply: reply}.Encode()); err != nil || !reflect.DeepEqual(got.Reply, reply) {
			t.Errorf("%#v came back as %#v, %v", reply, got.Reply, err)
		}
	}
}

func crosses(t *testing.T, m Message) {
	t.Helper()
	raw, err := Encode(m)
	if err != nil {
		t.Fatal(err)
	}
	got, err := Decode(raw)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, m) {
		t.Errorf("came back as\n%+v\nwant\n%+v", reflect.ValueOf(got).Elem().FieldByName("Request"), reflect.ValueOf(m).Elem().FieldByName("Request"))
	}
}

// TestValuesRoundTripWithTheirTypes: values keep their types in a round trip, so that a client gets the same response from every member.
func TestValuesRoundTripWithTheirTypes(t *testing.T) {
	all := []any{
		nil, true, false, "", "text", 0.5, -1.0, 7, -7,
		[]any{},
		[]any(nil),
		[]any{1, []any{"deep"}},
		[]string{"a", "b"},
		[]string(nil),
		map[string]any{},
		map[string]any(nil),
		map[string]any{"a": map[string]any{"b": nil}},
	}
	m := &ForwardedStep{Request: journey.ResumeRequest{Answers: []callback.Answer{{Type: callback.Name, Values: all}}}}
	crosses(t, m)
	other := &ForwardedStep{Request: journey.ResumeRequest{Answers: []callback.Answer{{Values: []any{map[string]int{"n": 3}}}}}}
	raw, err := Encode(other)
	if err != nil {
		t.Fatal(err)
	}
	got, err := Decode(raw)
	if want := any(map[string]any{"n": 3.0}); err != nil || !reflect.DeepEqual(got.(*ForwardedStep).Request.Answers[0].Values[0], want) {
		t.Errorf("an unknown type came back as %v, %v, want %v", got, err, want)
	}
}

func TestTooDeepOrTooLarge(t *testing.T) {
	var deep any
	for range 1001 {
		deep = []any{deep}
	}
	if _, err := Encode(&ForwardedStep{Request: journey.ResumeRequest{Answers: []callback.Answer{{Values: []any{deep}}}}}); !errors.Is(err, ErrTooLarge) {
		t.Errorf("deep value: %v", err)
	}
	huge := strings.Repeat("x", MaxSize)
	if _, err := Encode(&ForwardedStep{Request: journey.ResumeRequest{Answers: []callback.Answer{{Values: []any{huge}}}}}); !errors.Is(err, ErrTooLarge) {
		t.Errorf("huge value: %v", err)
	}
	a, err := DecodeResponse(Response{Reply: journey.Reply{Ask: &journey.Ask{Header: huge}}}.Encode())
	if err != nil || a.Err == nil || a.Err.Error() != ErrTooLarge.Error() {
		t.Errorf("huge reply: %v, %v", a.Err, err)
	}
	if _, err := Decode(make([]byte, MaxSize+1)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("huge message: %v", err)
	}
	nested := append(append([]byte{Version, kindStep}, make([]byte, 17)...), bytes.Repeat([]byte{6, 2}, 1<<20)...)
	if _, err := Decode(nested); !errors.Is(err, ErrMalformed) {
		t.Errorf("nested bytes: %v", err)
	}
}

// TestErrorsRoundTrip: each known error keeps its identity, text and data when it is sent to another member, even if
// it is wrapped.
func TestErrorsRoundTrip(t *testing.T) {
	for name, err := range map[string]error{
		"ErrGone":        journey.ErrGone,
		"ErrNoTree":      journey.ErrNoTree,
		"ErrNoRealm":     journey.ErrNoRealm,
		"ErrOtherUser":   journey.ErrOtherUser,
		"ErrCount":       callback.ErrCount,
		"ErrType":        callback.ErrType,
		"ErrInput":       callback.ErrInput,
		"ErrUnavailable": identity.ErrUnavailable,
		"ErrOverloaded":  identity.ErrOverloaded,
		"ErrNotHere":     ErrLoginNotFound,
		"ErrCutOff":      ErrNoQuorum,
	} {
		t.Run(name, func(t *testing.T) {
			if got := crossing(t, err); !errors.Is(got, err) || got.Error() != err.Error() {
				t.Errorf("came back as %v", got)
			}
			more := fmt.Errorf("%w: tree %q is disabled", err, "Login")
			if got := crossing(t, more); !errors.Is(got, err) || got.Error() != more.Error() {
				t.Errorf("%v came back as %v", more, got)
			}
			for _, s := range sentinelErrors() {
				if got := crossing(t, err); !errors.Is(err, s.err) && errors.Is(got, s.err) {
					t.Errorf("the decoded error also matches %v", s.err)
				}
			}
		})
	}
	t.Run("ValueError", func(t *testing.T) {
		want := callback.ValueError{Type: callback.Choice, Detail: "the input is not one of the options"}
		var got *callback.ValueError
		if err := crossing(t, fmt.Errorf("step: %w", &want)); !errors.As(err, &got) || *got != want || err.Error() != "step: "+want.Error() {
			t.Errorf("came back as %v", err)
		}
	})
	t.Run("UnavailableError", func(t *testing.T) {
		want := unavailable.Error{Reason: "disk full", RetryAfter: 2500 * time.Millisecond, Unknown: true}
		var got *unavailable.Error
		if err := crossing(t, fmt.Errorf("create: %w", &want)); !errors.As(err, &got) || *got != want || err.Error() != "create: "+want.Error() {
			t.Errorf("came back as %v", err)
		}
	})
	t.Run("RefusedError", func(t *testing.T) {
		var got *RefusedError
		if err := crossing(t, &RefusedError{Reason: "stopping"}); !errors.As(err, &got) || got.Reason != "stopping" {
			t.Errorf("came back as %v", err)
		}
	})
	t.Run("FencedError", func(t *testing.T) {
		want := FencedError{Epoch: register.Epoch{Counter: 3, Member: "b"}}
		var got *FencedError
		if err := crossing(t, fmt.Errorf("write: %w", &want)); !errors.As(err, &got) || *got != want || err.Error() != "write: "+want.Error() {
			t.Errorf("came back as %v", err)
		}
	})
	t.Run("any other", func(t *testing.T) {
		err := crossing(t, errors.New("a step of journey Login panicked"))
		if err.Error() != "a step of journey Login panicked" {
			t.Errorf("came back as %v", err)
		}
		if got := crossing(t, errors.New(strings.Repeat("é", maxErrorBytes))); len(got.Error()) > maxErrorBytes {
			t.Errorf("the decoded error text has %d bytes, want at most maxErrorBytes", len(got.Error()))
		}
	})
}

func crossing(t *testing.T, err error) error {
	t.Helper()
	a, fault := DecodeResponse(Response{Err: err}.Encode())
	if fault != nil {
		t.Fatal(fault)
	}
	return a.Err
}

func TestDecodeRefuses(t *testing.T) {
	good, err := Encode(&ForwardedStep{})
	if err != nil {
		t.Fatal(err)
	}
	var version *VersionError
	for name, raw := range map[string][]byte{
		"nothing":       {},
		"version alone": {Version},
		"unknown kind":  {Version, 99},
		"cut":           good[:len(good)-1],
		"more":          append(bytes.Clone(good), 0),
	} {
		if m, err := Decode(raw); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %v, %v", name, m, err)
		}
	}
	if _, err := DecodeResponse(good); !errors.Is(err, ErrMalformed) {
		t.Errorf("decoding a request as a response: got %v, want ErrMalformed", err)
	}
	if _, err := Decode([]byte{2, kindStep}); !errors.As(err, &version) || version.Version != 2 {
		t.Errorf("version 2: %v", err)
	}
	if _, err := DecodeResponse([]byte{0, kindReply}); !errors.As(err, &version) {
		t.Errorf("version 0: %v", err)
	}
}

// TestGolden pins the wire formats, which other releases depend on.
func TestGolden(t *testing.T) {
	at := time.Unix(1_700_000_000, 5).UTC()
	id := journey.ID{0: 0xaa, 15: 0xbb}
	request := node.Request{Locales: []string{"de"}, Headers: map[string][]string{"Referer": {"x"}}, ClientIP: "::1"}
	encoded := func(m Message) []byte {
		raw, err := Encode(m)
		if err != nil {
			t.Fatal(err)
		}
		return raw
	}
	for name, tc := range map[string]struct {
		raw  []byte
		want string
	}{
		"start": {
			encoded(&ForwardedStart{ID: id, Request: journey.StartRequest{Realm: "/", Tree: "Login", Request: request, ForceAuth: true}}),
			"0101 aa0000000000000000000000000000bb 012f 054c6f67696e 00 00 02026465 00 02075265666572657202 0178 033a3a31 00 00 00 01",
		},
		"answers": {
			encoded(&ForwardedStep{Digest: [16]byte{1}, Request: journey.ResumeRequest{
				Ref:     journey.Ref{Journey: id, Step: 2, Realm: "/", Started: at, Expires: at},
				Answers: []callback.Answer{{Type: callback.Name, Values: []any{"demo", 1.0, 2, nil, true}}},
			}}),
			"0105 01000000000000000000000000000000 00 aa0000000000000000000000000000bb 02 012f 00 00 80c49fd50c05 80c49fd50c05 00" +
				" 02 0c4e616d6543616c6c6261636b 06 030464656d6f 043ff0000000000000 0504 00 02 00 00 00 00 00 00",
		},
		"ask": {
			Response{Reply: journey.Reply{Realm: "/", Ask: &journey.Ask{Stage: "s", Callbacks: []callback.Callback{callback.NewName("User", "")}}}}.Encode(),
			"0103 00000000000000000000000000000000 00 00 00 00 ffdb8ff9ce0300 ffdb8ff9ce0300 00 01 02 0c4e616d6543616c6c6261636b" +
				" 02 0670726f6d7074 030455736572 02 00 0300 00 00 00 00 0173 00 012f 00 00",
		},
		"advance": {
			encoded(&ForwardedStep{Digest: [16]byte{1}, Forwarder: "b", Request: journey.ResumeRequest{Ref: journey.Ref{Journey: id, Step: 2, Realm: "/", Started: at, Expires: at}}}),
			"0105 01000000000000000000000000000000 0162 aa0000000000000000000000000000bb 02 012f 00 00 80c49fd50c05 80c49fd50c05 00" +
				" 00 00 00 00 00 00 00",
		},
		"advance of a newcomer": {
			encoded(&ForwardedStep{Forwarder: "b", NewLogin: true, Request: journey.ResumeRequest{Ref: journey.Ref{Journey: id, Step: 2, Realm: "/", Started: at, Expires: at}}}),
			"010d 00000000000000000000000000000000 0162 aa0000000000000000000000000000bb 02 012f 00 00 80c49fd50c05 80c49fd50c05 00" +
				" 00 00 00 00 00 00 00",
		},
		"advance of a journey that its client carries": {
			encoded(&ForwardedStep{Digest: [16]byte{1}, Forwarder: "b", Request: journey.ResumeRequest{Ref: journey.Ref{
				Journey: id, Step: 2, Realm: "/", Started: at, Expires: at,
				Store: realm.JWT, Index: 3, State: journey.ClientState("s"), Allowlist: [16]byte{15: 9},
			}}}),
			"0305 01000000000000000000000000000000 0162 aa0000000000000000000000000000bb 02 012f 00 00 80c49fd50c05 80c49fd50c05 00" +
				" 02 03 0273 00000000000000000000000000000009 00 00 00 00 00 00 00",
		},
		"promise": {
			encoded(&PrepareRequest{ID: id, Epoch: register.Epoch{Counter: 2, Member: "000102030405060708090a0b0c0d0e0f"}, Expires: 1_700_000_000}),
			"0106 aa0000000000000000000000000000bb 02 01 000102030405060708090a0b0c0d0e0f 80c49fd50c",
		},
		"accept": {
			encoded(&AcceptRequest{Entries: []AcceptEntry{{id, []byte("r")}}}),
			"0107 01 aa0000000000000000000000000000bb 02 72",
		},
		"promised": {
			Response{Promised: &PromiseResponse{OK: true, Epoch: register.Epoch{Counter: 2, Member: "b"}, Record: []byte("r")}}.Encode(),
			"0108 01 02 03 62 02 72",
		},
		"accepted": {
			Response{Accepted: []AcceptResult{{OK: true}, {Epoch: register.Epoch{Counter: 2, Member: "b"}}}}.Encode(),
			"0109 02 01 00 02 03 62",
		},
		"survey":   {encoded(&StatsRequest{Leaving: "b"}), "010a 01 62"},
		"holdings": {encoded(&LoginFilterRequest{}), "010e"},
		"held":     {Response{LoginFilter: []byte("f")}.Encode(), "010f 02 66"},
		"heir":     {encoded(&SubstituteRequest{ID: id}), "0110 aa0000000000000000000000000000bb"},
		"stands":   {Response{CanSubstitute: new(true)}.Encode(), "0111 01"},
		"surveyed": {Response{Stats: &StatsResponse{Waiting: 70, PendingRepairs: 4, Referencing: 1}}.Encode(), "010b 8c01 08 02"},
		"carried": {
			Response{DelegatedRecord: []byte("r")}.Encode(),
			"010c 02 72 00000000000000000000000000000000 00 00 00 00 ffdb8ff9ce0300 ffdb8ff9ce0300 00 00 00 00 00 00",
		},
		"gone":        {Response{Err: journey.ErrGone}.Encode(), "0104 03 15 53657373696f6e206861732074696d6564206f7574"},
		"unavailable": {Response{Err: &unavailable.Error{Reason: "x", RetryAfter: 1}}.Encode(), "0104 0b 0e 756e617661696c61626c653a2078 0178 02 00"},
	} {
		if got := hex.EncodeToString(tc.raw); got != strings.ReplaceAll(tc.want, " ", "") {
			t.Errorf("%s is\n%s, want\n%s", name, got, strings.ReplaceAll(tc.want, " ", ""))
		}
	}
}

// TestMessagesRedact: formatting or logging a message never reveals client input.
func TestMessagesRedact(t *testing.T) {
	const secret = "pass word"
	resume := &ForwardedStep{Request: journey.ResumeRequest{Answers: []callback.Answer{{Type: callback.Password, Values: []any{secret}}}}}
	start := &ForwardedStart{Request: journey.StartRequest{Request: node.Request{Headers: map[string][]string{"X-Openam-Password": {secret}}}}}
	answer := Response{Reply: journey.Reply{Ask: &journey.Ask{Callbacks: []callback.Callback{callback.NewHiddenValue("x", secret)}}}}
	advance, accept := &ForwardedStep{Request: resume.Request}, &AcceptRequest{Entries: []AcceptEntry{{Record: []byte(secret)}}}
	var out bytes.Buffer
	log := slog.New(slog.NewTextHandler(&out, nil))
	for _, v := range []any{resume, start, advance, accept, answer, &answer} {
		fmt.Fprintf(&out, "%v %+v %#v %s\n", v, v, v, v)
		log.Info("said", "message", v)
	}
	if strings.Contains(out.String(), secret) || !strings.Contains(out.String(), redact.Mark) {
		t.Errorf("the output is not redacted: %s", out.String())
	}
}
