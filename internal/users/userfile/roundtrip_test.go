package userfile

import (
	"bytes"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sojourn/internal/users/identity"
)

// awkwardText generates text from the pieces that have a meaning in a CSV cell.
func awkwardText() *rapid.Generator[string] {
	pieces := []string{"a", "É", "7", " ", ";", "; ", ",", "|", "'", `"`, "=", "@", "+", "-", "[", "]", `["a"]`, `\`, "\n", "\r", "\t", "\x01", "X'", "1E+5", "Total", "/", "cn=a,o=x", "\u2028"}
	return rapid.Map(rapid.SliceOfN(rapid.SampledFrom(pieces), 1, 4), func(parts []string) string { return strings.Join(parts, "") })
}

// drawUsers generates users whose attributes have names that mean something else in other systems.
func drawUsers(t *rapid.T, attributes []string) (users []identity.Identity) {
	isName := func(s string) bool { return identity.CheckName(s) == nil }
	for _, name := range rapid.SliceOfNDistinct(awkwardText().Filter(isName), 1, 3, identity.Key).Draw(t, "names") {
		user := identity.Identity{Name: name, Status: rapid.SampledFrom([]identity.Status{identity.Active, identity.Inactive}).Draw(t, "status")}
		for _, attribute := range attributes {
			values := rapid.SliceOfN(awkwardText(), 0, 3)
			if identity.IsGroupAttribute(attribute) {
				values = rapid.SliceOfNDistinct(awkwardText().Filter(func(s string) bool { return identity.CheckGroupName(s) == nil }), 0, 3, identity.Key)
			}
			if drawn := values.Draw(t, attribute); len(drawn) > 0 {
				user = identity.Apply(user, identity.SetAttributes{Attributes: map[string][]string{attribute: drawn}})
			}
		}
		users = append(users, user)
	}
	return users
}

func drawAttributes(t *rapid.T) []string {
	return rapid.SliceOfNDistinct(rapid.SampledFrom([]string{
		"mail", "cn", "isMemberOf", "memberOf", "aliasList", "telephoneNumber", "room", "Cost Center", "status", "enabled", "state", "login", "uid", "expires", "profile", "Note [old]", "user.x",
	}), 0, 5, rapid.ID).Draw(t, "attributes")
}

func checkReadBack(t *rapid.T, file *bytes.Buffer, want []identity.Identity) {
	text := file.String()
	if got, faults := collect(file); len(faults) > 0 || !reflect.DeepEqual(got, want) {
		t.Fatalf("%q\ngot  %+v\nwant %+v\nerrors %v", text, got, want, faults)
	}
}

func TestTableRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		attributes := drawAttributes(t)
		users := drawUsers(t, attributes)
		columns := rapid.Permutation(slices.Concat([]string{"userName", "inetUserStatus"}, attributes)).Draw(t, "columns")
		var file bytes.Buffer
		table, err := NewTableWriter(&file, columns)
		for _, user := range users {
			if err == nil {
				err = table.Write(user)
			}
		}
		if err != nil || table.Flush() != nil {
			t.Fatal(err)
		}
		checkReadBack(t, &file, users)
	})
}

func TestJSONRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		users := drawUsers(t, append(drawAttributes(t), "sojournRole", "oathDeviceProfiles", "pin", "email"))
		users[0].Hash, users[0].Admin = importHash, true
		var file bytes.Buffer
		for _, user := range users {
			if err := Write(&file, user); err != nil {
				t.Fatal(err)
			}
		}
		checkReadBack(t, &file, users)
	})
}

// Programs read the exported table, so its usual cells must keep their form.
func TestTableCells(t *testing.T) {
	var file bytes.Buffer
	table, err := NewTableWriter(&file, []string{"userName", "email", "groups", "displayName", "telephoneNumber", "status"})
	if err == nil {
		err = table.Write(identity.Identity{Name: "ann", Attributes: map[string][]string{
			"mail": {"a@example.com"}, "isMemberOf": {"staff", "admins"}, "displayName": {"@ann"}, "telephoneNumber": {"+1 555", "7"}, "status": {"gold"},
		}})
	}
	const want = "userName,email,isMemberOf,displayName,telephoneNumber,attributes.status\nann,a@example.com,staff;admins,'@ann,'+1 555;7,gold\n"
	if err != nil || table.Flush() != nil || file.String() != want {
		t.Errorf("got the table %q, %v", file.String(), err)
	}
}

// BenchmarkRead reports the time, allocations and live heap per user. Compare the sizes of one
// format: none of the three may grow with the number of users.
func BenchmarkRead(b *testing.B) {
	for _, format := range []struct{ name, head, user, tail, member string }{
		{"CSV", "Login,Email,Groups,Password\n", "u%[1]d,u%[1]d@example.com,staff;g%[2]d," + importHash + "\n", "", ""},
		{"JSON", "", `{"name":"u%[1]d","attributes":{"mail":["u%[1]d@example.com"],"isMemberOf":["g%[2]d"]},"hash":"` + importHash + "\"}\n", "", ""},
		{"Keycloak", `{"realm":"r","users":[`, `{"username":"u%[1]d","email":"u%[1]d@example.com","groups":["/g%[2]d"],"totp":true},`, `{"username":"last"}]}`, ""},
		{"LDIF", "", "dn: uid=u%[1]d,o=x\nobjectClass: person\nuid: u%[1]d\nroom: %[2]d\n\n", "dn: cn=all,o=x\nobjectClass: groupOfNames\n", "member: uid=u%d,o=x\n"},
		{"htpasswd", "", "u%[1]d:" + importHash + ":%[2]d\n", "", ""},
	} {
		for _, size := range []int{1000, 100_000, 1_000_000} {
			b.Run(fmt.Sprintf("%s/%d", format.name, size), func(b *testing.B) {
				file := []byte(format.head)
				for i := range size {
					file = fmt.Appendf(file, format.user, i, i%100)
				}
				file = append(file, format.tail...)
				for i := 0; format.member != "" && i < size; i++ {
					file = fmt.Appendf(file, format.member, i)
				}
				benchmarkFile(b, file, size)
			})
		}
	}
}

func benchmarkFile(b *testing.B, file []byte, size int) {
	var before, last runtime.MemStats
	for b.Loop() {
		runtime.GC()
		runtime.ReadMemStats(&before)
		reader, err := NewReader(bytes.NewReader(file), testOptions())
		if err != nil {
			b.Fatal(err)
		}
		n := 0
		for _, err := range reader.Users() {
			if n++; n <= size && err != nil {
				b.Fatal(err)
			} else if n == size {
				runtime.GC()
				runtime.ReadMemStats(&last)
			}
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*size), "ns/user")
	b.ReportMetric(float64(last.Mallocs-before.Mallocs)/float64(size), "allocs/user")
	b.ReportMetric((float64(last.HeapAlloc)-float64(before.HeapAlloc))/float64(size), "live-B/user")
}
