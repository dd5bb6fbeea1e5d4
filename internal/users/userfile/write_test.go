package userfile

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"sojourn/internal/users/identity"
)

// The output of Write reads back unchanged, even if attribute names have a special meaning in other formats.
func TestWriteReadRoundTrip(t *testing.T) {
	want := identity.Identity{
		Name: "José", Hash: "$2b$04$j8Qp2NF7euw7lXorOZafQezPhKHwqyRWcGw.67sOsl4NnIt5FqMhO", Status: identity.Inactive, Admin: true,
		Attributes: map[string][]string{"enabled": {"false"}, "userName": {"other"}, "email": {"a", "", "\u2028"}, "devices": {`{"a":"\"b\""}`}},
	}
	var file bytes.Buffer
	for _, who := range []identity.Identity{want, {Name: "bob"}} {
		if err := Write(&file, who); err != nil {
			t.Fatal(err)
		}
	}
	if !strings.HasSuffix(file.String(), "\n"+`{"name":"bob","status":"Active"}`+"\n") {
		t.Errorf("wrote %s", file.String())
	}
	users, faults := collect(&file)
	if len(users) != 2 || len(faults) != 0 || !reflect.DeepEqual(users[0], want) {
		t.Errorf("read %+v, %v", users, faults)
	}
}
