package daemon

// exception describes how a route may deviate from being complete or absent. Its patterns match lines of a
// difference.
type exception struct {
	// remains matches what a request may leave if it reports a failure. Repeating it must add the rest.
	remains string
	// wholes match the records of a bulk action. Each may remain too, but only completely.
	wholes []string
	// duplicates matches what a race may cause twice.
	duplicates string
	// varies matches records that a race must change too, but may give another value than a sequence does.
	varies string
	// merges allows two requests that race to succeed with one change.
	merges bool
	// bestEffort matches what is not compared.
	bestEffort string
}

func (e exception) allowsRemains() bool { return e.remains != "" || len(e.wholes) > 0 }

// exceptions lists the routes whose change takes several writes and is not finished by a job, or whose races
// differ from a sequence. The invariants hold for them too. A key can also be one exchange's method and path.
var exceptions = map[string]exception{
	// Bulk actions are atomic for each user.
	"POST /json/realms/{}/users?_action=import": {wholes: []string{`\bida\b|^created token`, `\bigor\b`, `\bines\b`}},
	"POST /operate/users/import/preview":        {wholes: []string{`\bigor\b`, `\bines\b`}},

	// A consent is the user's own decision, and counts even if the application never gets its code. Of two
	// equal consents, users see and revoke one.
	"POST /oauth2/realms/{}/authorize": {remains: `^created (consent|token 10) `, duplicates: `^created (consent|token 10) `},
	// The list of the phone's former addresses gains the current one. No response depends on that entry until
	// the address changes, and the list expires. It cannot share a transaction with a user in an LDAP directory.
	"POST /json/realms/{}/push/sns/message?_action=refresh": {remains: `^created token 9 `},
	// The session gets its OIDC session ID, which links no grant yet, and expires with the session.
	"POST /oauth2/realms/{}/device/user": {remains: `^changed session .*OidcSid`},
	// Before a realm's first application, the form enables OpenID Connect. That is a complete setting with its
	// own history entry, which gives nobody access, and which also outlasts the last application.
	"POST /operate/applications/add": {wholes: []string{`^created (settings / oauth-oidc|change .*"id":"oauth-oidc")`}},
	// A draft that was edited as YAML outlasts its publication, for its comments. The publication is complete. Only
	// the draft, which equals the published journey, may still count as changed, and the page then says so.
	"POST /operate/journeys/publish?name=Commented&draft=1": {bestEffort: `^changed journeyDraft `},
	// A node's change of an account is complete in itself, as it is if a later node fails the login. Repeating the
	// step then creates the session, in place of the caller's own. The other sessions end with the account's change.
	"POST /XUI/?service=Register": {wholes: []string{`^created user `}},
	"POST /json/realms/root/authenticate?authIndexType=service&authIndexValue=NewPassword": {
		remains: `^(changed|deleted) session / cleo own\b`, wholes: []string{`^(changed user|created token) |^deleted session / cleo \*`},
	},
	// Both requests may activate the same generation, of all keys or of some. The history records each request.
	"POST /json/global-config/sojourn/keys?_action=rotate": {merges: true, varies: `^created keys `, duplicates: `^created change `},
	"POST /operate/keys/rotate":                            {merges: true, varies: `^created keys `, duplicates: `^created change `},
	"POST /operate/keys/revoke":                            {merges: true, varies: `^created keys `, duplicates: `^created change `},
	// In a sequence, the second request has a revoked client-side token. In a race it gets further: it queues
	// another cleanup, or its old password counts as a wrong one.
	"POST /json/realms/root/users/cleo?_action=logoutOthers":   {duplicates: `^created token 24 `},
	"POST /json/realms/root/users/cleo?_action=changePassword": {varies: `^changed user `},
	// Both requests store the same time of modification.
	"PUT /json/realms/{}/scripts/{}": {merges: true},
	// The second job finds nothing left.
	"DELETE /json/global-config/realms/{}": {duplicates: `^created token 24 `},
	"POST /operate/realms/delete":          {duplicates: `^created token 24 `},
	// A realm can have more users than one raft entry can apply, so a restore is a bulk import. Its records are,
	// in this order: the deletion of each subrealm that the backup lacks, the whole configuration, each account,
	// each test file, and the realms' own documents with their aliases. A deleted realm stays closed until then.
	// Accounts that have swapped names, links or email addresses form one record.
	"POST /json/global-config/sojourn/backup?_action=restoreRealm": {
		remains: `^created realm .*"restoring"|^created change .*"kind":"realm"`,
		wholes: []string{
			`^\w+ (tree|node|group|settings|journeyHistory) |^created change .*"kind":"(tree|node|group|settings)"`,
			`^\w+ (user|session) /beta bob\b|^created token 24 `, `^\w+ user /beta bea\b`, `^created journeyTests `,
		},
	},
	// This restore undoes two renames, whose cleanup jobs look alike.
	"POST /json/global-config/sojourn/backup?_action=restoreRealm&yes=true&realm=/beta": {
		remains: `^created token 24 `, wholes: []string{`^\w+ (user|session) /beta (bob|zoe)\b`, `^\w+ user /beta (bea|abe)\b`},
	},
	// This restore undoes a swap of names.
	"POST /json/global-config/sojourn/backup?yes=true&realm=/beta&_action=restoreRealm": {},
	// The change history is carried over after the restore.
	"POST /json/global-config/sojourn/backup": {bestEffort: `^\w+ change `},
}

// routesWithoutSuccess lists the routes for which the exchanges cannot have a valid request.
var routesWithoutSuccess = []string{
	// These change the raft configuration, and no record. They need several members.
	"POST /json/global-config/sojourn/members/{}?_action=promote",
	"POST /json/global-config/sojourn/members/{}?_action=remove",
	"POST /json/global-config/sojourn/standby?_action=promote",
	"POST /operate/cluster/remove",
	// These need a phone that responds to a login. They change its push message in one compare-and-set.
	"POST /json/realms/{}/push/sns/message?_action=authenticate",
	"POST /json/realms/{}/push/sns/message?_action=register",
	// This needs a file with several batches. It imports the next one with the code that imports the first.
	"POST /operate/users/import/run",
	// This needs an SMTP server, and stores nothing.
	"POST /json/realms/{}/realm-config/mailServers/{}?_action=test",
	// This needs an LDAP server. It calls the REST API once to write.
	"POST /operate/directory/edit",
	// This needs a network, and stores nothing.
	"POST /json/realms/{}/realm-config/publicUrls/{}?_action=test",
	// These need the receiver of a webhook, and store nothing.
	"POST /json/realms/{}/realm-config/webhooks/{}?_action=test",
	"POST /operate/webhooks/test",
	// These need an identity provider. The first continues a login, and the second stores nothing.
	"POST /XUI/return",
	"POST /operate/providers/test",
}
