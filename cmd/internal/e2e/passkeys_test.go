package e2e

import (
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/http/client"
	"sojourn/internal/testenv"
)

// Nodes of the trees for passkeys.
const (
	keyPage    = "e2e00000-0000-4000-8000-000000000041"
	keyName    = "e2e00000-0000-4000-8000-000000000042"
	keyPass    = "e2e00000-0000-4000-8000-000000000043"
	keyCheck   = "e2e00000-0000-4000-8000-000000000044"
	keyCodes   = "e2e00000-0000-4000-8000-000000000045"
	keyRecover = "e2e00000-0000-4000-8000-000000000046"
	keyAny     = "e2e00000-0000-4000-8000-000000000047"
	keyMake    = "e2e00000-0000-4000-8000-000000000048" // keyMake sends its options as data, and keyMakeBy as a script
	keyMakeBy  = "e2e00000-0000-4000-8000-000000000049"
	keyUse     = "e2e00000-0000-4000-8000-00000000004a"
	keyUseBy   = "e2e00000-0000-4000-8000-00000000004b"
)

func publishPasskeys(t *testing.T, c *client.Client) {
	t.Helper()
	page := fmt.Sprintf(`{"nodes":[{"_id":%q,"nodeType":"UsernameCollectorNode","displayName":""},{"_id":%q,"nodeType":"PasswordCollectorNode","displayName":""}]}`, keyName, keyPass)
	for _, node := range [][3]string{
		{keyName, "UsernameCollectorNode", "{}"},
		{keyPass, "PasswordCollectorNode", "{}"},
		{keyPage, "PageNode", page},
		{keyCheck, "DataStoreDecisionNode", "{}"},
		{keyCodes, "RecoveryCodeDisplayNode", "{}"},
		{keyRecover, "RecoveryCodeCollectorDecisionNode", `{"recoveryCodeType":"WEB_AUTHN"}`},
		{keyAny, "WebAuthnAuthenticationNode", `{"requiresResidentKey":true,"asScript":false,"userVerificationRequirement":"REQUIRED"}`},
		{keyMake, "WebAuthnRegistrationNode", `{"requiresResidentKey":true,"asScript":false}`},
		{keyMakeBy, "WebAuthnRegistrationNode", `{"requiresResidentKey":true,"relyingPartyDomain":"localhost"}`},
		{keyUse, "WebAuthnAuthenticationNode", `{"isRecoveryCodeAllowed":true,"asScript":false}`},
		{keyUseBy, "WebAuthnAuthenticationNode", `{"isRecoveryCodeAllowed":true}`},
	} {
		_, err := c.PutNode(t.Context(), "/", node[1], node[0], []byte(node[2]))
		must(t, err)
	}
	vertex := func(id, kind string, exits ...string) string {
		var all []string
		for i := 0; i < len(exits); i += 2 {
			all = append(all, fmt.Sprintf("%q:%q", exits[i], exits[i+1]))
		}
		return fmt.Sprintf(`%q:{"nodeType":%q,"displayName":"","connections":{%s}}`, id, kind, strings.Join(all, ","))
	}
	refused := []string{"failure", treeFailure, "unsupported", treeFailure, "error", treeFailure}
	register := func(id string) []string {
		return []string{
			vertex(keyPage, "PageNode", "outcome", keyCheck), vertex(keyCheck, "DataStoreDecisionNode", "true", id, "false", treeFailure),
			vertex(id, "WebAuthnRegistrationNode", append(refused, "success", keyCodes)...), vertex(keyCodes, "RecoveryCodeDisplayNode", "outcome", treeSuccess),
		}
	}
	use := func(id string) []string {
		return []string{
			vertex(keyName, "UsernameCollectorNode", "outcome", id),
			vertex(id, "WebAuthnAuthenticationNode", append(refused, "success", treeSuccess, "noDevice", treeFailure, "recoveryCode", keyRecover)...),
			vertex(keyRecover, "RecoveryCodeCollectorDecisionNode", "true", treeSuccess, "false", treeFailure),
		}
	}
	for name, tree := range map[string][]string{
		"Register": register(keyMake), "RegisterByScript": register(keyMakeBy), "Named": use(keyUse), "NamedByScript": use(keyUseBy),
		"Nameless": {vertex(keyAny, "WebAuthnAuthenticationNode", append(refused, "success", treeSuccess, "noDevice", treeFailure)...)},
	} {
		entry, _, _ := strings.Cut(tree[0], ":")
		_, err := c.PutTree(t.Context(), "/", name, fmt.Appendf(nil, `{"entryNodeId":%s,"nodes":{%s}}`, entry, strings.Join(tree, ",")))
		must(t, err)
	}
}

// TestPasskeys registers a passkey in Chromium on the built-in login pages, and logs in with it. BROWSER_SCRIPTS names a
// directory with the packages of .ci/pages.
func TestPasskeys(t *testing.T) {
	packages := testenv.BrowserScripts(t)
	p := newMemberEnv(t)
	m := p.start(t)
	publishPasskeys(t, m.client(t))
	_, port, err := net.SplitHostPort(m.HTTP)
	must(t, err)
	look := exec.CommandContext(t.Context(), "node", filepath.Join(packages, "passkeys.mjs"), "http://localhost:"+port+"/am", p.seed.User, p.seed.Password)
	look.Stdout, look.Stderr = t.Output(), t.Output()
	must(t, look.Run())
}
