package userfile

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

func testOptions() Options {
	return Options{Now: time.Date(2027, 1, 15, 0, 0, 0, 0, time.UTC), Roles: realm.RoleGroups{Administrators: []string{"admins"}}}
}

// readFile reads a file to its end.
func readFile(r io.Reader, options Options) (users []User, faults []error, interpretation Interpretation) {
	reader, err := NewReader(r, options)
	if err != nil {
		return nil, []error{err}, Interpretation{}
	}
	for u, err := range reader.Users() {
		if err != nil {
			faults = append(faults, err)
			continue
		}
		users = append(users, u)
	}
	return users, faults, reader.Interpretation()
}

// readValid reads a file that has no invalid entries.
func readValid(t *testing.T, text string, options Options) ([]User, Interpretation) {
	t.Helper()
	users, faults, interpretation := readFile(strings.NewReader(text), options)
	for _, err := range faults {
		if !errors.Is(err, ErrNotUser) {
			t.Fatalf("%.200s: %v", text, err)
		}
	}
	return users, interpretation
}

// collect reads a file with the default options.
func collect(r io.Reader) (users []identity.Identity, faults []error) {
	read, faults, _ := readFile(r, testOptions())
	for _, u := range read {
		users = append(users, u.Identity)
	}
	return users, faults
}

func mustOpen(t *testing.T, r io.Reader) *Reader {
	t.Helper()
	reader, err := NewReader(r, testOptions())
	if err != nil {
		t.Fatal(err)
	}
	return reader
}

const importHash = "$2b$04$/1VrAhmx/biF92qmqeg4tOXfqi/wpebWoxxlLz07QZOjyRT0pH80u"

func TestReadImport(t *testing.T) {
	demo := identity.Identity{
		Name:       "demo",
		Attributes: map[string][]string{"mail": {"demo@example.com"}, "cn": {"Demo", "D. User"}},
		Hash:       importHash,
		Status:     identity.Inactive,
	}
	ann := identity.Identity{Name: "ann"}
	const demoLine = `{"name":"demo","attributes":{"mail":"demo@example.com","cn":["Demo","D. User"]},"hash":"` +
		importHash + `","status":"inactive"}`
	idm := identity.Identity{
		Name:       "bjensen",
		Attributes: map[string][]string{"mail": {"b@example.com"}, "givenName": {"Babs"}, "sn": {"Jensen"}, "loginCount": {"7"}},
		Hash:       importHash,
		Status:     identity.Active,
	}
	const idmEntry = `{"_id":"0f2c6f6a","_rev":"3","userName":"bjensen","mail":"b@example.com","givenName":"Babs",
		"sn":"Jensen","password":"` + importHash + `","accountStatus":"active","preferences":{"updates":true},
		"kbaInfo":[{"q":1}],"effectiveRoles":[],"telephoneNumber":null,"loginCount":7}`
	am := identity.Identity{
		Name:       "scarter",
		Attributes: map[string][]string{"uid": {"scarter"}, "mail": {"s@example.com"}},
		Hash:       "{PBKDF2-HMAC-SHA256}10:Avh5uVkkvXfQ5rgLVNFi0OPrDvWJi1+AcbtFuz5HRL2H5fi8P88O5+ZRHDkXLGzM",
		Status:     identity.Active,
	}
	const amEntry = `{"_id":"scarter","_rev":"1","username":"scarter","realm":"/alpha","uid":["scarter"],
		"userPassword":["{PBKDF2-HMAC-SHA256}10:Avh5uVkkvXfQ5rgLVNFi0OPrDvWJi1+AcbtFuz5HRL2H5fi8P88O5+ZRHDkXLGzM"],
		"inetUserStatus":["Active"],"mail":["s@example.com"],"dn":["uid=scarter,ou=people"],"objectClass":["top"]}`

	for name, tc := range map[string]struct {
		text string
		want []identity.Identity
	}{
		"nothing":            {"", nil},
		"blanks":             {" \n\t\n", nil},
		"lines":              {demoLine + "\n" + `{"name":"ann"}` + "\n", []identity.Identity{demo, ann}},
		"blank lines":        {"\n\n" + demoLine + "\r\n\r\n" + `{"name":"ann"}`, []identity.Identity{demo, ann}},
		"byte order mark":    {"\xef\xbb\xbf" + `{"name":"ann"}`, []identity.Identity{ann}},
		"entry over lines":   {idmEntry + amEntry, []identity.Identity{idm, am}},
		"array":              {"[" + demoLine + "," + idmEntry + "]\n", []identity.Identity{demo, idm}},
		"empty array":        {"[]", nil},
		"answer of AM":       {`{"result":[` + amEntry + `],"resultCount":1,"pagedResultsCookie":null}`, []identity.Identity{am}},
		"result comes later": {`{"resultCount":1,"result":[` + idmEntry + `]}`, []identity.Identity{idm}},
		"two documents":      {"[" + demoLine + "]\n[" + idmEntry + "]", []identity.Identity{demo, idm}},
		"Keycloak's export":  {`{"id":"1","realm":"shop","clients":[{"a":"` + strings.Repeat("x", MaxEntryBytes/2) + `"},{"a":"` + strings.Repeat("x", MaxEntryBytes-9) + `"}],"users":[{"username":"ann"}],"roles":{}}`, []identity.Identity{ann}},
		"SCIM's answer":      {`{"schemas":[],"totalResults":1,"Resources":[{"userName":"ann"}]}`, []identity.Identity{ann}},
		"empty answer":       {`{"result":[]}`, nil},
		"API, directory":     {`{"username":["ann"],"_hash":"` + importHash + `","INETUSERSTATUS":"Inactive","ObjectClass":["x"],"_admin":true}`, []identity.Identity{{Name: "ann", Hash: importHash, Status: identity.Inactive}}},
		"lower case":         {`{"uid":["ann"],"userpassword":["` + importHash + `"]}`, []identity.Identity{{Name: "ann", Hash: importHash, Attributes: map[string][]string{"uid": {"ann"}}}}},
		"pasted name":        {`{"name":"\u200bann"}`, []identity.Identity{{Name: "\u200bann"}}},
		"no password":        {`{"userName":"ann","password":null,"accountStatus":""}`, []identity.Identity{ann}},
	} {
		t.Run(name, func(t *testing.T) {
			for kind, r := range map[string]io.Reader{
				"whole": strings.NewReader(tc.text), "byte by byte": iotest.OneByteReader(strings.NewReader(tc.text)),
			} {
				got, faults := collect(r)
				if len(faults) > 0 {
					t.Fatalf("%s: unexpected errors %v", kind, faults)
				}
				if !reflect.DeepEqual(got, tc.want) {
					t.Fatalf("%s:\n got %+v\nwant %+v", kind, got, tc.want)
				}
			}
		})
	}
}

func TestReadImportErrors(t *testing.T) {
	for name, tc := range map[string]struct {
		text        string
		entry, line int
		says        string
		users       int
	}{
		"bad name":           {`{"name":"a,b"}`, 1, 1, "invalid user name", 0},
		"no name":            {`{"room":"7"}`, 1, 1, "no user name", 0},
		"goes on":            {"{\"name\":\"ann\"}\n{\"name\":\"\"}\n{\"name\":\"bob\"}", 2, 2, "it is empty", 2},
		"member twice":       {`{"name":"ann","name":"bob"}`, 1, 1, `duplicate field "name"`, 0},
		"attribute twice":    {`{"name":"ann","attributes":{"a":"1","a":"2"}}`, 1, 1, "without duplicate names", 0},
		"unknown member":     {`{"name":"ann","role":"x"}`, 1, 1, `unknown field "role"`, 0},
		"attribute object":   {`{"name":"ann","attributes":{"a":{}}}`, 1, 1, `"a" must be a string`, 0},
		"two passwords":      {`{"userName":"ann","password":"` + importHash + `","userPassword":"$2b$05$qp/5fz4yytnv2MKOnPNyp.PqECnWOM9zw6B/5cuXGedyp75fUu/LO"}`, 1, 1, "another password", 0},
		"two statuses":       {`{"userName":"ann","accountStatus":"active","inetUserStatus":"Inactive"}`, 1, 1, "another status", 0},
		"strange status":     {`{"name":"ann","status":"sleeping"}`, 1, 1, "not a valid status", 0},
		"two names":          {`{"username":["a","b"]}`, 1, 1, "expected a single string", 0},
		"entry is a number":  {`[{"name":"ann"},` + "\n" + `7]`, 2, 2, "JSON object", 1},
		"cut in an entry":    {"{\"name\":\"ann\"}\n{\"name\":", 2, 2, "unexpected EOF", 1},
		"cut in an array":    {`[{"name":"ann"}`, 2, 1, "unexpected EOF", 1},
		"cut in an answer":   {`{"result":[{"name":"ann"}]`, 2, 1, "unexpected EOF", 1},
		"not JSON":           {"name,room\nann,x", 1, 1, "unknown file format", 0},
		"number":             {"17", 1, 1, "unknown file format", 0},
		"answer without":     {`{"resultCount":0}`, 1, 1, "no user name", 0},
		"result is no list":  {`{"result":{}}`, 1, 1, "no user name", 0},
		"broken line":        {"{\"name\":\"ann\"}\nxx", 2, 2, "invalid character", 1},
		"endless entry":      {`{"name":"ann","attributes":{"a":"` + strings.Repeat("x", 2*MaxEntryBytes) + `"}}`, 1, 1, "longer than", 0},
		"endless members":    {`{"name":"ann","attributes":{"a":"` + strings.Repeat("x", MaxEntryBytes/2) + `","b":"` + strings.Repeat("x", MaxEntryBytes-9) + `"}}` + "\n" + `{"name":"bob"}`, 1, 1, "longer than", 1},
		"a change":           {"dn: uid=ann,o=x\nchangetype: modify\nreplace: mail\nmail: a\n-\n", 1, 5, "change records", 0},
		"another file":       {"version: 1\ndn: uid=ann,o=x\nuid: ann\ncn:< file:///name\n\ndn: uid=bob,o=x\nuid: bob", 1, 4, "references to other files", 1},
		"no base64":          {"dn: uid=ann,o=x\nuserPassword:: hunter2\n", 1, 2, "userPassword: invalid base64", 0},
		"no colon":           {"dn: uid=ann,o=x\nhunter2\n", 1, 2, "no colon", 0},
		"too many values":    {"login,mail\nann,a@x\n\nbob,Ross, Bob", 2, 4, "3 values for 2 columns", 1},
		"a quotation mark":   {"login,mail\nann,5\" screen\nbob,b@x", 1, 2, "double each one", 1},
		"a line below":       {"login,mail\nann,a@x\n```", 2, 3, "is not a valid row", 1},
		"an endless quote":   {"login,mail\nann,\"" + strings.Repeat("x,\n", MaxEntryBytes), 1, 2, "longer than", 0},
		"neither yes nor no": {"login,active\nann,perhaps", 1, 2, "\"perhaps\" is neither", 0},
		"a rounded number":   {"Tel;Login\n1;1,23457E+11", 1, 2, "has rounded", 0},
		"a workbook":         {"PK\x03\x04\x14\x00", 1, 1, "save the sheet as CSV", 0},
		"Markdown":           {"```json\n[]\n```", 1, 1, "Markdown", 0},
		"comment":            {"// users\n[]", 1, 1, "comment", 0},
		"gzip":               {"\x1f\x8b\x08\x00", 1, 1, "gunzip", 0},
		"ambiguous date":     {"login,expires\nann,1/12/2027", 1, 2, "day or the month", 0},
		"not a date":         {"login,expires\nann,soon", 1, 2, "not a date", 0},
		"duplicate":          {"login\nann\nANN", 2, 0, "duplicate of entry 1", 1},
		"joined records":     {"dn: uid=ann,o=x\nuid: ann\ndn: uid=bob,o=x\nuid: bob", 1, 4, "several dn lines", 0},
		"htpasswd line":      {"ann:" + importHash + "\nhunter2", 2, 2, "no colon", 1},
		"YAML list":          {"users:\n- hunter2", 1, 1, "maps each user name", 0},
		"YAML user":          {"users:\n  ann: hunter2\n  bob: {}", 1, 2, "the user's fields", 1},
		"YAML merge loop":    {"users:\n  ann: &a\n    <<: *a", 1, 2, "the user's fields", 0},
		"endless blanks":     {strings.Repeat(" ", 2*MaxEntryBytes) + `{"name":"ann"}`, 1, 1, "longer than", 0},
	} {
		t.Run(name, func(t *testing.T) {
			users, faults := collect(strings.NewReader(tc.text))
			if len(faults) != 1 || len(users) != tc.users {
				t.Fatalf("got %d users and the errors %v", len(users), faults)
			}
			var fault *Error
			if !errors.As(faults[0], &fault) || fault.Entry != tc.entry || fault.Line != tc.line {
				t.Fatalf("got the error %v, want entry %d, line %d", faults[0], tc.entry, tc.line)
			}
			text := faults[0].Error()
			if fault.Fatal != strings.HasSuffix(text, "; the rest of the file was not read") || fault.Fatal && fault.Entry != tc.users+1 {
				t.Fatalf("the error %q is inconsistent with Fatal=%t", text, fault.Fatal)
			}
			if !strings.Contains(text, tc.says) || strings.Contains(text, "hunter2") {
				t.Fatalf("got the error %q, want %q without the password", text, tc.says)
			}
		})
	}
}

func TestReadImportStopsOnBreak(t *testing.T) {
	for name, text := range map[string]string{
		"lines":  `{"name":"ann"}{"name":"bob"}`,
		"array":  `[{"name":"ann"},{"name":"bob"}]`,
		"answer": `{"result":[{"name":"ann"},{"name":"bob"}]}`,
		"faults": `{"name":""}{"name":""}`,
	} {
		t.Run(name, func(t *testing.T) {
			n := 0
			for range mustOpen(t, strings.NewReader(text)).Users() {
				n++
				break
			}
			if n != 1 {
				t.Fatalf("got %d entries, want 1", n)
			}
		})
	}
}

func TestReadImportReaderFails(t *testing.T) {
	broken := errors.New("disk on fire")
	r := io.MultiReader(strings.NewReader(`{"name":"ann"}`+"\n"), iotest.ErrReader(broken))
	users, faults := collect(r)
	if len(users) != 1 || len(faults) != 1 || !errors.Is(faults[0], broken) {
		t.Fatalf("got the users %v and the errors %v, want one user and the read error", users, faults)
	}
}

// endless is a reader that yields users forever, and counts what was read.
type endless struct{ n, read int }

func (e *endless) Read(p []byte) (int, error) {
	e.n++
	line := fmt.Sprintf("{\"name\":\"user%d\"}\n", e.n)
	if len(line) > len(p) {
		return 0, io.ErrShortBuffer
	}
	e.read += copy(p, line)
	return len(line), nil
}

func TestReadImportStreams(t *testing.T) {
	var source endless
	n := 0
	for i, err := range mustOpen(t, &source).Users() {
		if err != nil || i.Name == "" {
			t.Fatalf("user %d: %+v, %v", n, i, err)
		}
		if n++; n == 5000 {
			break
		}
	}
	if ahead := source.n - n; ahead > 5000 {
		t.Fatalf("read %d users ahead", ahead)
	}
}

func FuzzReadImport(f *testing.F) {
	for _, text := range []string{
		`{"name":"demo","attributes":{"mail":["x"]},"hash":"` + importHash + `","status":"active"}`,
		`[{"userName":"b","password":null},{"username":["u"],"inetUserStatus":["Active"],"x":[1,true,null]}]`,
		`{"result":[{"_id":"a"}],"resultCount":1}`, `{"resultCount": 1 , "result" : [ { "name" : "a" } ] } `,
		"\xef\xbb\xbf{\"name\":\"\"}\n", "[", "{}", `{"name": 1}`, "", `{"a":[[]]}`,
		"dn: uid=a,o=x\nobjectClass: person\nuid:: YQ==\nmail: a\n b\n\n#x\n", "x;;\nLogin;E-Mail;Active\na;\"b\n\"\"\";no\n", "login\ra", "login\r\"",
	} {
		f.Add(text)
	}
	for name := range samples {
		f.Add(readSample(f, name))
	}
	f.Fuzz(func(t *testing.T, text string) {
		users, faults := collect(iotest.HalfReader(strings.NewReader(text)))
		for _, i := range users {
			if identity.CheckName(identity.StripInvisible(i.Name)) != nil || i.Hash != "" && password.Check(i.Hash) != nil || i.Admin && !strings.Contains(text, "true") || i.Realm != "" {
				t.Fatalf("an invalid user was accepted: %+v", i)
			}
			if i.Status != "" && i.Status != identity.Active && i.Status != identity.Inactive {
				t.Fatalf("status %q", i.Status)
			}
		}
		entry, lines := 0, 1+strings.Count(text, "\n")+strings.Count(text, "\r")
		for _, err := range faults {
			var fault *Error
			if !errors.As(err, &fault) || fault.Entry < entry || fault.Line < 0 || fault.Line > lines {
				t.Fatalf("the error has the wrong type or an impossible position: %v", err)
			}
			entry = fault.Entry
		}
	})
}
