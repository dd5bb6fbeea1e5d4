package grant

import (
	"reflect"
	"testing"
	"time"

	"sojourn/internal/codec"
)

// release3Grant is a grant as release 0.3.0 encodes it.
type release3Grant struct {
	Grant
	journey string
}

func (g *release3Grant) pass(f *codec.Codec) {
	f.SerializeBytes(g.ID[:])
	f.Serialize((*string)(&g.Realm), &g.Client, &g.Username, &g.Scopes)
	f.SerializeBytes(g.Session[:])
	f.Serialize(&g.GrantedAt, &g.AuthTime, &g.AuthLevel, &g.journey, &g.ACR, &g.Nonce)
}

// recode writes a value with one release's encoding, and reads it with the other's.
func recode(write, read func(*codec.Codec)) error {
	out := codec.NewEncoder(nil, errMalformed)
	write(&out)
	in := codec.NewDecoder(out.Bytes(), errMalformed)
	read(&in)
	return in.Finish()
}

func TestEncodingIsCompatibleWithRelease3(t *testing.T) {
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	plain := Grant{Realm: "/alpha", Client: "app", Username: "ann", Scopes: []string{"openid"}, GrantedAt: noon, AuthTime: noon, AuthLevel: 2, ACR: "mfa", Nonce: "n"}
	var got Grant
	if err := recode((&release3Grant{plain, "Login"}).pass, got.serialize); err != nil || !reflect.DeepEqual(got, plain) {
		t.Errorf("a grant of 0.3.0 is read as %+v, %v", got, err)
	}

	bound := plain
	bound.Binding = Binding{ClientID: "c", ClientCreated: noon, UserID: "u", RevocationMarker: noon.Add(time.Microsecond), Methods: "password=1", Audience: "https://a.example\nb"}
	var old release3Grant
	if err := recode(bound.serialize, old.pass); err != nil || !reflect.DeepEqual(old.Grant, plain) {
		t.Errorf("0.3.0 reads a bound grant as %+v, %v", old.Grant, err)
	}
	if err := recode(old.pass, got.serialize); err != nil || !reflect.DeepEqual(got, bound) {
		t.Errorf("after a refresh at a 0.3.0 member, the grant is %+v, %v", got, err)
	}

	for _, text := range []string{"\x00\x02later", old.journey + "x", old.journey[:5]} {
		if err := recode((&release3Grant{plain, text}).pass, new(Grant).serialize); err == nil {
			t.Errorf("the binding %q was accepted", text)
		}
	}
}
