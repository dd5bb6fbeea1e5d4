package userfile

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"sojourn/internal/users/identity"
)

// readAllUsers returns the users in a valid file.
func readAllUsers(t *testing.T, text string) (users []User) {
	t.Helper()
	users, _ = readValid(t, text, testOptions())
	return users
}

// TestDisabled checks that a user who cannot log in to the source system is imported as disabled, whatever that
// system calls the state.
func TestDisabled(t *testing.T) {
	for text, want := range map[string]identity.Status{
		`{"username":"a","enabled":false}`:                                                  identity.Inactive, // Keycloak's API
		`{"username":"a","enabled":true}`:                                                   identity.Active,
		`{"username":"a","is_active":false}`:                                                identity.Inactive, // Django
		`{"model":"auth.user","pk":1,"fields":{"username":"a","is_active":false}}`:          identity.Inactive, // Django's dumpdata
		`{"username":"a","name":"Ann Lee","blocked":true}`:                                  identity.Inactive, // Auth0
		`{"username":"a","blocked":false}`:                                                  identity.Active,
		`{"userName":"a","name":{"familyName":"Lee"},"active":false}`:                       identity.Inactive, // SCIM
		`{"uid":["a"],"ds-pwp-account-disabled":["true"]}`:                                  identity.Inactive, // ForgeRock's directories
		`{"uid":["a"],"ds-pwp-account-expiration-time":["20260101000000Z"]}`:                identity.Inactive,
		`{"uid":["a"],"nsAccountLock":["TRUE"]}`:                                            identity.Inactive, // 389, FreeIPA
		`{"uid":["a"],"pwdAccountLockedTime":["000001010000Z"]}`:                            identity.Inactive, // OpenLDAP
		`{"uid":["a"],"shadowExpire":["1"]}`:                                                identity.Inactive,
		`{"uid":["a"],"shadowExpire":["-1"]}`:                                               "",
		`{"sAMAccountName":"a","userAccountControl":514}`:                                   identity.Inactive, // Active Directory
		`{"sAMAccountName":"a","userAccountControl":"512"}`:                                 "",
		`{"sAMAccountName":"a","accountExpires":"9223372036854775807"}`:                     "",
		`{"sAMAccountName":"a","accountExpires":"132539328000000000"}`:                      identity.Inactive,
		`{"userPrincipalName":"a@example.com","accountEnabled":false}`:                      identity.Inactive, // Entra
		`{"primaryEmail":"a@example.com","suspended":true}`:                                 identity.Inactive, // Google
		`{"status":"SUSPENDED","profile":{"login":"a@example.com"},"credentials":[]}`:       identity.Inactive, // Okta
		`{"traits":{"username":"a"},"state":"inactive"}`:                                    identity.Inactive, // Kratos
		`{"username":"a","state":"NO"}`:                                                     "",                // a place (Norway), not a status
		`{"username":"a","enabled":true,"accountNonLocked":false}`:                          identity.Inactive, // Spring
		`{"username":"a","enabled":false,"accountStatus":"active"}`:                         identity.Inactive,
		`{"username":"a","attributes":{"active":["no"],"status":["gold"]}}`:                 "",
		"userName;Aktiv;Enabled\na;;FALSCH":                                                 identity.Inactive, // Excel
		"Benutzername;Aktiv\na;nein":                                                        identity.Inactive,
		"Nom d'utilisateur;Désactivé\na;oui":                                                identity.Inactive,
		"Usuario;Estado\na;inactivo":                                                        identity.Inactive,
		"Login;Statut\na;Actif":                                                             identity.Active,
		"User principal name,Block credential,State\na,True,Washington":                     identity.Inactive, // Microsoft 365
		"Username,Status [READ ONLY]\na,Suspended":                                          identity.Inactive, // Google
		"username,Termination date\na,31.12.2026":                                           identity.Inactive,
		"username,Valid until\na,2027-12-31":                                                "",
		"user_login,user_status\na,0":                                                       "",                // WordPress
		`{"Users":[{"Username":"a","UserStatus":"UNCONFIRMED"}]}`:                           identity.Inactive, // Cognito
		`{"userName":"a","state":"USER_STATE_INACTIVE"}`:                                    identity.Inactive, // Zitadel
		`{"@odata.context":"x","value":[{"userPrincipalName":"a","accountEnabled":false}]}`: identity.Inactive, // Graph
		`{"uid":"a","sambaAcctFlags":"[DU         ]"}`:                                      identity.Inactive,
		`{"uid":"a","nsRoleDN":["cn=nsManagedDisabledRole,o=x"]}`:                           identity.Inactive,
		`{"uid":"a","krbPrincipalExpiration":["20260101000000Z"]}`:                          identity.Inactive, // FreeIPA
		"dn: uid=a,o=x\nobjectClass: inetOrgPerson\nuid: a\nloginDisabled: TRUE\n":          identity.Inactive, // eDirectory
		"dn: cn=a,o=x\nobjectClass: user\nsAMAccountName: a\nuserAccountControl: 66050":     identity.Inactive,
	} {
		if users := readAllUsers(t, text); len(users) != 1 || users[0].Status != want {
			t.Errorf("%s: %+v; want %q", text, users, want)
		}
	}
}

// TestFieldMappingFromOtherSystems checks how the fields of other systems map to attributes, and which fields are reported as not
// imported.
func TestFieldMappingFromOtherSystems(t *testing.T) {
	type attributes = map[string][]string
	for name, tc := range map[string]struct {
		text   string
		want   attributes
		missed []string
	}{
		"Keycloak": {
			`{"id":"7","username":"ann","email":"a@example.com","firstName":"Ann","lastName":"Lee","createdTimestamp":17,"totp":false,
			"requiredActions":["UPDATE_PASSWORD","UPDATE_PROFILE"],"attributes":{"department":["IT"],"createTimestamp":["x"]},"access":{"view":true}}`,
			attributes{"pwdReset": {"TRUE"}, "mail": {"a@example.com"}, "givenName": {"Ann"}, "sn": {"Lee"}, "department": {"IT"}},
			[]string{"the required action UPDATE_PROFILE"},
		},
		"SCIM": {
			`{"schemas":["x"],"userName":"ann","name":{"givenName":"Ann","familyName":"Lee","formatted":"Ann Lee"},"emails":[{"value":"a@example.com","primary":true}],"addresses":[{"country":"NO"}]}`,
			attributes{"mail": {"a@example.com"}, "givenName": {"Ann"}, "sn": {"Lee"}, "cn": {"Ann Lee"}},
			[]string{"addresses"},
		},
		"OpenLDAP": {
			"# of slapcat\nversion: 1\n\ndn: o=x\nobjectClass: organization\no: x\n\ndn: uid=ann,o=x\r\nobjectClass: inetOrgPerson\r\nuid: ann\r\nMail: a@example.com\r\nmail: b@example.com\r\ncn:: w4RubiBMZWU=\r\n" +
				"description: one line\r\n  and another\r\nseeAlso:\r\njpegPhoto:: /9j/4A==\r\nuserPassword:: e0NSWVBUfSE=\r\npwdReset: TRUE\r\nentryUUID: 0f2c\r\n\r\nsearch: 2\nresult: 0 Success\n\ndn: cn=x\nobjectClass: person\nobjectClass: contact",
			attributes{"uid": {"ann"}, "mail": {"a@example.com", "b@example.com"}, "cn": {"Änn Lee"}, "description": {"one line and another"}, "pwdReset": {"TRUE"}},
			[]string{"jpegPhoto"},
		},
		"a table": {
			"\ufeffStaff of Oslo;;\r\n;;\r\nUser Name;E-Mail;First name;Last Name;Note;\r\nann; a@example.com ;Ann;\"Lee; \"\"Änn\"\"\";\"two\nlines\";x\r\n;;;;;\r\n",
			attributes{"mail": {"a@example.com"}, "givenName": {"Ann"}, "sn": {`Lee; "Änn"`}, "Note": {"two\nlines"}},
			[]string{"column 6, which has no name"},
		},
		"Cognito": {
			`{"Username":"ann","Attributes":[{"Name":"email","Value":"a@example.com"}],"UserStatus":"CONFIRMED"}`,
			attributes{"mail": {"a@example.com"}},
			nil,
		},
		"Active Directory's table": {
			"DN,objectClass,sAMAccountName,objectSid\ncn=x,top;group,Admins,\ncn=pc,top;person;user;computer,PC$,\ncn=ann,top;person;user,ann,X'0105'\n",
			attributes{"sAMAccountName": {"ann"}},
			[]string{"objectSid"},
		},
		"a head of two lines": {
			"\"Employee\nnumber\";Benutzername;Prénom;Apellidos;E-Mail-Adresse\n7;ann;Ann;Lee;a@example.com",
			attributes{"Employee number": {"7"}, "givenName": {"Ann"}, "sn": {"Lee"}, "mail": {"a@example.com"}},
			nil,
		},
		"LDIF by hand": {"dn: uid=ann \rObjectClass: account \rUID: ann \r  \rdn: ou=x\robjectClass: organizationalUnit", attributes{"uid": {"ann"}}, nil},
		"a role of one's own choice": {
			`{"username":"ann","attributes":{"SojournRole":["support"],"room":["7"]}}`, attributes{"room": {"7"}}, []string{"SojournRole"},
		},
		"a table for Excel": {"sep=\t\r Login \tsurname\rann\tLee\r", attributes{"Login": {"ann"}, "sn": {"Lee"}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			users := readAllUsers(t, tc.text)
			if len(users) != 1 || users[0].Name != "ann" || !reflect.DeepEqual(users[0].Attributes, tc.want) || !reflect.DeepEqual(users[0].NotImported, tc.missed) {
				t.Errorf("read %+v; want %v, %q", users, tc.want, tc.missed)
			}
		})
	}
}

// TestNonUserLDIFEntries checks that LDIF entries other than users are reported as ErrNotUser, and that comments and search
// results are not reported.
func TestNonUserLDIFEntries(t *testing.T) {
	nobody := 0
	for _, err := range mustOpen(t, strings.NewReader("# extended LDIF\n\nversion: 1\n\n# o\ndn: o=x\nobjectClass: organization\n\nsearch: 2\nresult: 0 Success\n\n# numEntries: 1\n")).Users() {
		if !errors.Is(err, ErrNotUser) {
			t.Fatal(err)
		}
		nobody++
	}
	if nobody != 1 {
		t.Errorf("got %d entries that are not users, want 1", nobody)
	}
}

// An agent or a thing is exempt from the MFA policy, so another system's column must not make a person one.
func TestMachineAttributesNeedAMapping(t *testing.T) {
	for text, want := range map[string]bool{
		"Email,agentType\nbob@example.com,Sales\n":                           false,
		"username,AGENTTYPE\nbob,Sales\n":                                    false,
		`{"login":"bob","thingType":"device"}`:                               false,
		"username," + identity.AttributeID + ",agentType\ngw,1234,Gateway\n": true, // Sojourn's export
	} {
		if u, _ := readOne(t, text, testOptions()); (identity.Identity{Attributes: u.Attributes}).IsMachine() != want {
			t.Errorf("%q is imported with the attributes %v; want a machine: %t", text, u.Attributes, want)
		}
	}
}
