package userfile

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// readOne reads a valid file with one user.
func readOne(t *testing.T, text string, options Options) (User, Interpretation) {
	t.Helper()
	users, interpretation := readValid(t, text, options)
	if len(users) != 1 {
		t.Fatalf("%s: %d users", text, len(users))
	}
	return users[0], interpretation
}

func checkSummaries(t *testing.T, options Options, summaries map[string]string) {
	t.Helper()
	for text, want := range summaries {
		if u, _ := readOne(t, text, options); summarize(t, u) != want {
			t.Errorf("%s:\ngot  %s\nwant %s", text, summarize(t, u), want)
		}
	}
}

func TestEmailAddressAsUsername(t *testing.T) {
	checkSummaries(t, testOptions(), map[string]string{
		"Name,Email\nAnn Lee,a@example.com":                                                     "a@example.com mail",
		"User ID,Primary email\n00u1,a@example.com":                                             "a@example.com mail",
		"user.id,user.login,user.email,user.status\n00u1,ann,a@example.com,DEPROVISIONED":       "ann mail disabled",
		"user_id,email,blocked\n'auth0|1,'a@example.com,true":                                   "a@example.com mail disabled",
		`{"users":[{"localId":"x1","email":"a@example.com","emailVerified":false}]}`:            "a@example.com mail unverified",
		`[{"id":"1","traits":{"email":"a@example.com","name":{"first":"A"}},"state":"active"}]`: "a@example.com mail",
		`{"user_id":"auth0|1","email":"a@example.com","username":"ann"}`:                        "ann mail",
		`{"users":{"ann":{"email":"a@example.com","groups":["dev"]}}}`:                          "ann mail +dev",
		`{"user_id":"u1","email":"n/a"}`:                                                        "u1 mail",
	})
}

func TestGoogleContactAddressesAreNotLogins(t *testing.T) {
	u, _ := readOne(t, `{"primaryEmail":"a@example.com","emails":[{"address":"home@example.net","type":"home"},{"address":"a@example.com","primary":true}]}`, testOptions())
	if !slices.Equal(u.Attributes["mail"], []string{"a@example.com"}) || len(u.NotImported) != 1 {
		t.Errorf("mail %q, not imported %q", u.Attributes["mail"], u.NotImported)
	}
}

func TestEntraPhoneDoesNotListAllFactors(t *testing.T) {
	_, interpretation := readValid(t, readSample(t, "entra-download.csv"), testOptions())
	if !strings.Contains(fmt.Sprint(interpretation.Warnings), warningUnknownFactors) {
		t.Errorf("warnings: %v", interpretation.Warnings)
	}
}

func TestCommaInGroupName(t *testing.T) {
	checkSummaries(t, testOptions(), map[string]string{
		"login,Groups\nann,\"Sales, EMEA;staff\"": "ann +Sales, EMEA +staff",
		"login,Groups\nann,\"Sales, EMEA;\"":      "ann +Sales, EMEA",
		"login,Groups\nann,\"sales, staff\"":      "ann +sales +staff",
	})
}

func TestSecretsAreNeverAttributes(t *testing.T) {
	var texts []string
	for _, column := range []string{
		"Password", "Initial Password", "Temp Password", "Startpasswort", "Erstkennwort", "Mot de passe provisoire", "MDP", "Contraseña inicial", "Senha", "Wachtwoord",
		"Пароль", "初始密码", "パスワード", "كلمة المرور", "PW", "pass", "user_pass", "PIN", "ipaNTHash", "sambaNTPassword", "unicodePwd", "client_secret", "API key", "accessToken",
		"Security answer", "totp_secret", "attributes.password", "attributes.otpSecret", "Old password", "credentials",
	} {
		texts = append(texts, "login,"+column+"\nann,Spring-Horse-8", `{"login":"ann","attributes":{"`+column+`":["Spring-Horse-8"]}}`)
	}
	for _, value := range []string{
		importHash, "{SSHA}Spring-Horse-8", "$P$BabcdefghabcdefghabcdefghR.", "pbkdf2_sha256$1$saltsalt$Spring-Horse-8", "5f4dcc3b5aa765d61d8327deb882cf99",
		"eyJhbGciOiJub25lIn0.eyJzdWIiOiJhIn0.c2lnbmF0dXJl", "otpauth://totp/a?secret=Spring-Horse-8", "-----BEGIN PRIVATE KEY-----",
	} {
		texts = append(texts, "login,Note\nann,"+value)
	}
	for _, text := range texts {
		u, interpretation := readOne(t, text, testOptions())
		if factor.OnlyMissing(factor.Devices(u.Identity, factor.OATH)) {
			delete(u.Attributes, string(factor.OATH))
		}
		if len(u.Attributes) != 1 || u.Password != "" || len(interpretation.Fields) < 3 || strings.Contains(fmt.Sprint(interpretation), "Spring") {
			t.Errorf("%s: %v, %+v", text, u.Attributes, interpretation)
		}
	}
	for _, column := range []string{"secretary", "Passport", "Footprint", "Compass", "Shipping", "Block"} {
		if u, _ := readOne(t, "login,"+column+"\nann,x1", testOptions()); len(u.Attributes[column]) != 1 {
			t.Errorf("the harmless column %s was not imported: %v", column, u.Attributes)
		}
	}
	options := testOptions()
	options.Fields = map[string][]string{"Initial Password": {"note"}, "Code": {"remark"}, "PIN": {"postalCode"}}
	if u, _ := readOne(t, "username,Initial Password,Code,PIN\nann,Spring-Horse-8,"+importHash+",110001", options); !reflect.DeepEqual(u.Attributes, map[string][]string{"postalCode": {"110001"}}) {
		t.Errorf("with a field mapping, got the attributes %v; want no secrets", u.Attributes)
	}
}

func TestUserWithUnusablePasswordIsImported(t *testing.T) {
	for text, says := range map[string]string{
		`{"userName":"ann","password":"hunter2"}`:                                        "not hashed",
		`{"userName":"ann","userPassword":"{SASL}ann@EXAMPLE"}`:                          "unknown scheme",
		`{"userName":"ann","user_pass":"$P$BabcdefghabcdefghabcdefghR."}`:                "phpass",
		`{"userName":"ann","userPassword":"{SSHA}W6ph5Mm5Pz8GgiULbPgzG37mj9"}`:           "{SSHA} requires base64",
		`{"userName":"ann","password":{"$crypto":{"type":"x-simple-encryption"}}}`:       "$crypto",
		`{"username":"ann","credentials":[{"type":"password"}]}`:                         "no valid secretData",
		`{"name":"ann","hash":"` + strings.Replace(importHash, "$04$", "$31$", 1) + `"}`: "too expensive to verify",
	} {
		u, _ := readOne(t, text, testOptions())
		if u.Hash != "" || len(u.NotImported) != 1 || !strings.Contains(u.NotImported[0], says) || strings.Contains(u.NotImported[0], "hunter2") {
			t.Errorf("%s: %+v", text, u)
		}
	}
}

func TestPlaintextPasswords(t *testing.T) {
	options := testOptions()
	options.PlaintextPasswords = true
	for value, want := range map[string]identity.Secret{"Spring-Horse-8": "Spring-Horse-8", "!Spring-8": "!Spring-8", "****": "", "5f4dcc3b5aa765d61d8327deb882cf99": "", "$P$BabcdefghabcdefghabcdefghR.": ""} {
		if u, _ := readOne(t, "login,Password\nann,"+value, options); u.Password != want || u.MustChangePassword() != (want != "") {
			t.Errorf("%s: password %q, attributes %v", value, string(u.Password), u.Attributes)
		}
	}
}

func TestSecondFactorRequirementsArePreserved(t *testing.T) {
	otp := func(secret, data string) string {
		return fmt.Sprintf(`{"username":"a","credentials":[{"type":"otp","secretData":%q,"credentialData":%q}]}`, `{"value":"`+secret+`"}`, data)
	}
	checkSummaries(t, testOptions(), map[string]string{
		`{"username":"a","totp":true}`:                                                                         "a blocked",
		`{"username":"a","credentials":[{"type":"sms"}]}`:                                                      "a blocked",
		`{"username":"a","credentials":[{"type":"webauthn","credentialData":"{}"}]}`:                           "a blocked",
		`{"username":"a","credentials":[{"type":"password-history"}]}`:                                         "a",
		otp("abcdefghij0123456789", `{"digits":7}`):                                                            "a blocked",
		`{"username":"a","app_metadata":{"security":{"use_mfa":true}}}`:                                        "a blocked",
		`{"username":"a","mfaInfo":[{"phoneInfo":"+15550100"}]}`:                                               "a blocked",
		`{"username":"a","credentials":{"totp":{"type":"totp"}}}`:                                              "a blocked",
		`{"username":"a","attributes":{"mfa":["sms"]}}`:                                                        "a blocked",
		`{"username":"a","mfa_factors":[{"totp":{"secret":"JBSWY3DPEHPK3PXP"}}]}`:                              "a app",
		`{"username":"a","oathDeviceProfiles":[{"uuid":"1","sharedSecret":"31"}]}`:                             "a app",
		`{"username":"a","requiredActions":["CONFIGURE_TOTP"]}`:                                                "a +mfa-required",
		"login,Zwei-Faktor\na,ja":                                                                              "a blocked",
		"login,MFA status\na,Disabled":                                                                         "a",
		"login,Note\na,otpauth://totp/a?secret=JBSWY3DPEHPK3PXP&digits=8":                                      "a app",
		"dn: uid=a,o=x\nuid: a\n\ndn: ipatokenUniqueID=1,o=x\nobjectClass: ipaToken\nipatokenOwner: uid=a,o=x": "a blocked",
		"login,Status\na,PASSWORD_EXPIRED":                                                                     "a temporary",
		"login,pwdLastSet\na,0":                                                                                "a temporary",
		"login,Must change password\na,no":                                                                     "a",
		"login,Initial password\na,$1$saltsalt$NuzA7WTAelpl95xgBGWN60":                                         "a password temporary",
		"a:!$1$saltsalt$NuzA7WTAelpl95xgBGWN60:0:0:99999:7:::":                                                 "a password disabled temporary",
		"login,AccountExpirationDate\na,1/31/2020 12:00:00 AM":                                                 "a disabled",
		"USER NAME [USER PRINCIPAL NAME] REQUIRED,ANMELDUNG BLOCKIEREN [ACCOUNTENABLED] ERFORDERLICH\na,Ja":    "a disabled",
		"login,Konto gesperrt\na,x":                                                                            "a disabled",
		"login,deleted_at\na,2020-01-01":                                                                       "a disabled",
		`{"username":"a","attributes":{"aliasList":["google-1"],"email":["b@example.com"],"groups":["dev"],"oathDeviceProfiles":["x"]}}`: "a",
	})
	u, _ := readOne(t, otp("GEZDGNBVGY3TQOJQ", `{"subType":"hotp","digits":8,"counter":4,"period":45,"algorithm":"HmacSHA512","secretEncoding":"BASE32"}`), testOptions())
	want := factor.Generator{Secret: "31323334353637383930", Counter: 4, Parameters: factor.OTPParameters{HOTP: true, Hash: factor.SHA512, Period: 45, Digits: 8}}
	if devices := factor.Devices(u.Identity, factor.OATH); len(devices) != 1 || devices[0].Generator != want {
		t.Errorf("devices %+v", devices)
	}
}

func TestGroups(t *testing.T) {
	options := testOptions()
	checkSummaries(t, options, map[string]string{
		"login,Gruppen\na,\"staff, dev\"":                               "a +dev +staff",
		"login,memberOf\na,\"CN=R\\2CD,OU=g,DC=x;CN=Admins,OU=g,DC=x\"": "a +R,D",
		`{"username":"a","groups":["/admins","/it/Admins","/it"]}`:      "a +it",
		"userName,isMemberOf\na,admins;staff":                           "a +staff",
		`{"name":"a","attributes":{"isMemberOf":["admins"]}}`:           "a role +admins",
		"dn: uid=a,o=x\nuid: a\n\ndn: cn=g,o=x\nobjectClass: group\nmember: uid=a,o=x\nmember: cn=h,o=x\n\ndn: cn=h,o=x\nobjectClass: group\nmember: cn=g,o=x": "a +g +h",
	})
	if u, _ := readOne(t, "login,groups\na,admins", options); len(u.NotImported) != 1 || !strings.Contains(u.NotImported[0], "carries a role") {
		t.Errorf("not imported: %q", u.NotImported)
	}
	if _, i := readOne(t, `{"username":"a","memberOf":["cn=x,ou=a,o=x","cn=x,ou=b,o=x"]}`, options); !strings.Contains(fmt.Sprint(i.Warnings), `both become "x"`) {
		t.Errorf("warnings: %v", i.Warnings)
	}
	options.Groups = identity.GroupMapping{"/it/ops": {"admins"}, "old": nil, "dev": {"developers"}}
	checkSummaries(t, options, map[string]string{`{"username":"a","groups":["/it/ops","/old","/dev"]}`: "a role +admins +developers"})

	options.CurrentGroups = func(string) ([]string, error) { return []string{"admins"}, nil }
	if u, _ := readOne(t, "userName,isMemberOf\na,admins;staff", options); !slices.Equal(u.Attributes["isMemberOf"], []string{"admins", "staff"}) || u.NotImported != nil {
		t.Errorf("a user who is in the group already: %+v", u)
	}
	if u, _ := readOne(t, "login,2sv Enforced\na,True", options); !slices.Equal(u.Attributes["isMemberOf"], []string{"admins", MFAGroup}) {
		t.Errorf("a file without groups replaces them with %v", u.Attributes["isMemberOf"])
	}
	outage := errors.New("unavailable")
	options.CurrentGroups = func(string) ([]string, error) { return nil, outage }
	if users, faults, _ := readFile(strings.NewReader("userName,isMemberOf\na,admins;staff"), options); len(users) != 0 || len(faults) != 1 || !errors.Is(faults[0], outage) {
		t.Errorf("during an outage: %v, %v", users, faults)
	}
}

func TestInterpretation(t *testing.T) {
	options := testOptions()
	options.Fields = map[string][]string{"staff  no": {"userName", "employeeNumber"}, "Salary": nil, "Left": {"disabled"}}
	users, got := readValid(t, "Staff No,E-Mail,Room,Salary,Left,Fax,Startpasswort\n7,a@example.com,12,1,no,,x1\n8,b@example.com,,2,yes,,x2\n", options)
	const plaintext = "it is not hashed, and --plaintext-passwords is not set"
	want := Interpretation{
		Format: "CSV",
		Fields: []FieldUse{
			{"Staff No", Stored, "user name", 2},
			{"Staff No", Kept, "employeeNumber", 2},
			{"E-Mail", Stored, "mail", 2},
			{"Room", Kept, "Room", 1},
			{"Salary", LeftOut, "dropped on request", 2},
			{"Left", Stored, "account status (yes is disabled)", 2},
			{"Fax", LeftOut, "empty", 2},
			{"Startpasswort", LeftOut, plaintext, 2},
		},
		NotImported: []Finding{{"the password: " + plaintext, []string{"7", "8"}}},
		Warnings:    []Finding{{Text: warningUnknownFactors}},
	}
	if !reflect.DeepEqual(got, want) || users[1].Status != identity.Inactive {
		t.Errorf("got  %+v\nwant %+v\nusers %+v", got, want, users)
	}
	if users, faults, _ := readFile(strings.NewReader("Staff No,Left\n7,no"), options); len(users) != 0 || len(faults) != 1 || !strings.Contains(faults[0].Error(), `"Salary"`) {
		t.Errorf("a mapping for a missing column: %v, %v", users, faults)
	}
	options.Fields = map[string][]string{"Role": {"sojournRole"}}
	if _, err := NewReader(strings.NewReader(""), options); err == nil {
		t.Error("a mapping to the role attribute was accepted")
	}
}

func TestIncompleteFiles(t *testing.T) {
	for text, want := range map[string]bool{
		`{"result":[{"userName":"a"}],"pagedResultsCookie":"x"}`:                   true,
		`{"@odata.nextLink":"x","value":[{"userName":"a"}]}`:                       true,
		`{"pagination":{"next":2,"count":9},"results":[{"username":"a"}]}`:         true,
		`{"pagination":{"next":0,"count":1},"results":[{"username":"a"}]}`:         false,
		`{"users":[{"userName":"a"}],"nextPageToken":"x"}{"users":[]}`:             false,
		"dn: uid=a,o=x\nuid: a\n\nsearch: 2\nresult: 4 Size limit exceeded\n":      true,
		"dn: uid=a,o=x\nuid: a\n\nsearch: 2\nresult: 0 Success\n\n# numEntries: 1": false,
	} {
		_, interpretation := readOne(t, text, testOptions())
		if warnings := fmt.Sprint(interpretation.Warnings); (strings.Contains(warnings, "one page") || strings.Contains(warnings, "incomplete")) != want {
			t.Errorf("%s: %s", text, warnings)
		}
	}
}

func TestFileWithoutUsers(t *testing.T) {
	for _, text := range []string{"", "userName,mail\n", `{"users":[]}`} {
		if _, interpretation := readValid(t, text, testOptions()); !strings.Contains(fmt.Sprint(interpretation.Warnings), "has no users") {
			t.Errorf("%q: %v", text, interpretation.Warnings)
		}
	}
}

func TestKeycloakRealms(t *testing.T) {
	const realms = `[{"id":"1","realm":"master","users":[{"username":"root"}]},{"realm":"empty"},{"id":"2","realm":"shop","users":[{"username":"ann"}]}]`
	for realm, says := range map[string]string{"": `realms ["master" "empty" "shop"]: select one`, "other": `no Keycloak realm "other"`, "empty": "has no users"} {
		options := testOptions()
		options.SourceRealm = realm
		if users, faults, _ := readFile(strings.NewReader(realms), options); len(users) != 0 || len(faults) != 1 || !strings.Contains(faults[0].Error(), says) {
			t.Errorf("%q: %v, %v", realm, users, faults)
		}
	}
	options := testOptions()
	options.SourceRealm = "shop"
	checkSummaries(t, options, map[string]string{realms: "ann"})
}
