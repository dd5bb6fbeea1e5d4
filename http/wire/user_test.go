package wire

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// A decoded user survives a round trip through the client's encoding.
func FuzzUser(f *testing.F) {
	for _, seed := range []string{
		`{}`, `{"username":"a","userpassword":"b","mail":["x","y"],"cn":"z","_admin":true,"inetUserStatus":["Active"]}`,
		`{"_id":"a","_hash":"$2b$","_rev":"1","dn":["x"],"sn":null,"empty":[]}`, `{"username":["a","b"]}`, `{"mail":1}`, `{"a":[1.50,true,null,"x"],"b":false}`, `{"a":{"b":1}}`, `{"_admin":"x"}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var u, again User
		if u.UnmarshalJSON(text) != nil {
			return
		}
		u.Rev, u.Realm, u.LockedUntil, u.CodeLocks, u.Left = "", "", "", nil, nil // set only by the server
		raw, err := json.Marshal(u)
		if err != nil {
			t.Fatal(err)
		}
		if err := again.UnmarshalJSON(raw); err != nil {
			t.Fatalf("%s was read, written as %s, and then refused: %v", text, raw, err)
		}
		for name, values := range u.Attributes {
			if len(values) == 0 && len(again.Attributes[name]) == 0 {
				u.Attributes[name] = again.Attributes[name]
			}
		}
		if len(u.Attributes) == 0 && len(again.Attributes) == 0 {
			u.Attributes, again.Attributes = nil, nil
		}
		if !reflect.DeepEqual(u, again) {
			t.Fatalf("%s: %+v, then %+v", text, u, again)
		}
		// The server's encoding is valid JSON, and omits the password and its hash.
		shown := AppendUser(nil, u)
		var back User
		if err := back.UnmarshalJSON(shown); err != nil || back.Password != "" || back.Hash != "" {
			t.Fatalf("shown as %s: %v", shown, err)
		}
	})
}

// A decoded patch survives a round trip through the client's encoding, except for whether a value was a list.
func FuzzPatch(f *testing.F) {
	for _, seed := range []string{
		`[]`, `[{"operation":"add","field":"/mail/-","value":["x","y"]},{"op":"remove","path":"/sn"}]`, `[{"op":"replace","path":"/n","value":1.5}]`,
		`[{"op":"replace","path":"/n","value":{"a":1}}]`, `{"op":"remove"}`, `[{"op":1}]`, ` [ { "value" : null } ] `, `[{"op":"add","operation":"remove"}]`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		patch, err := DecodePatch(text)
		if err != nil {
			return
		}
		raw, err := json.Marshal(append([]PatchOperation{}, patch...))
		if err != nil {
			t.Fatal(err)
		}
		again, err := DecodePatch(raw)
		if err != nil || len(again) != len(patch) {
			t.Fatalf("%s was read, written as %s, and then %v", text, raw, err)
		}
		for i, p := range patch {
			if q := again[i]; p.Operation != q.Operation || p.Field != q.Field || !slices.Equal(p.Values, q.Values) || q.OneText {
				t.Fatalf("%s: %+v, then %+v", text, p, q)
			}
		}
	})
}

func TestUserValues(t *testing.T) {
	for text, want := range map[string][]string{
		`"x"`: {"x"}, `["x","y"]`: {"x", "y"}, `""`: {""}, `12`: {"12"}, `-1.50e3`: {"-1.50e3"}, `12345678901234567890`: {"12345678901234567890"},
		`true`: {"true"}, `false`: {"false"}, `null`: nil, `[]`: {}, `[ 1 , false , null , "x" ]`: {"1", "false", "x"},
	} {
		var u User
		if err := u.UnmarshalJSON([]byte(`{"username":"a","n": ` + text + ` }`)); err != nil || !reflect.DeepEqual(u.Attributes["n"], want) {
			t.Errorf("%s is read as %q, %v", text, u.Attributes["n"], err)
		}
	}
	for _, text := range []string{`{}`, `{"x":1}`, `[{"x":1}]`, `["x",["y"]]`} {
		var u User
		err := u.UnmarshalJSON([]byte(`{"username":"a","nested":` + text + `}`))
		if refused, ok := errors.AsType[*AttributeError](err); !ok || refused.Name != "nested" {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// A password is recognized under either of its names, in any letter case. It is never returned, even if it was
// stored as an attribute.
func TestPasswordNames(t *testing.T) {
	for _, name := range []string{"userpassword", "userPassword", "password", "Password"} {
		var u User
		if err := u.UnmarshalJSON([]byte(`{"username":"a","` + name + `":"x"}`)); err != nil || u.Password != "x" || len(u.Attributes) > 0 {
			t.Errorf("%s is read as %+v, %v", name, u, err)
		}
		if shown := string(AppendUser(nil, User{Name: "a", Attributes: map[string][]string{name: {"x"}}})); strings.Contains(shown, "assword") {
			t.Errorf("shown as %s", shown)
		}
	}
}

// Encoding rejects attribute names that would not be decoded as attributes.
func TestAttributeNames(t *testing.T) {
	for name, ok := range map[string]bool{
		"mail": true, "uid": true, "DN": true, "Realm": true,
		"username": false, "userName": false, "USERPASSWORD": false, "password": false, "inetuserstatus": false,
		"_admin": false, "_x": false, "realm": false, "dn": false, "universalid": false, "objectClass": false,
	} {
		t.Run(name, func(t *testing.T) {
			raw, err := json.Marshal(User{Name: "a", Attributes: map[string][]string{name: {"x"}}})
			if ok != (err == nil) {
				t.Fatalf("%s, %v", raw, err)
			}
			var u User
			if ok && (u.UnmarshalJSON(raw) != nil || !reflect.DeepEqual(u.Attributes[name], []string{"x"})) {
				t.Fatalf("%s is read as %+v", raw, u)
			}
		})
	}
}
