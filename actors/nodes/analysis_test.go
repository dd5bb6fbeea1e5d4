package nodes_test

import (
	"encoding/json"
	"slices"
	"strconv"

	"sojourn/actors/account"
	"sojourn/actors/analysis"
	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// enrollingTypes report an authentication method for an authenticator that they have just stored.
// The credential analysis must not count it.
var enrollingTypes = []string{
	"CombinedMultiFactorRegistrationNode", "DeviceBindingNode", "DeviceBindingStorageNode", "OathDeviceStorageNode", "OathRegistrationNode",
	"IotRegistrationNode", "PushRegistrationNode", "WebAuthnDeviceStorageNode", "WebAuthnRegistrationNode",
}

// checkCredentialAnalysis compares the facts that a node declares with what its next call reports to the
// engine. The transcripts cover every outcome of every type, so no fact can be forgotten.
func (r *transcriptRunner) checkCredentialAnalysis() {
	c := r.context()
	userBefore, identifiedBefore := c.User(), c.Ending.User
	action, err := r.call(c)
	left, finished := action.(node.Goto)
	if !finished || err != nil {
		return
	}
	outcome := tree.Outcome(left)
	verified := c.Verification.User != "" && !slices.Contains(enrollingTypes, r.typ.Name) && !c.Verification.Methods.Has(account.External)
	findings := r.analyzeAfter(outcome, "UsernameCollectorNode", "OneTimePasswordSmtpSenderNode")
	switch {
	case len(findings) > 0 && findings[0].Unknown:
		return
	case verified && len(findings) > 0:
		r.t.Errorf("%s verifies a credential on outcome %q: declare that with Config.On", r.typ.Name, outcome)
	case !verified && len(findings) == 0 && !r.mayLeaveMethodUnrecorded():
		r.t.Errorf("%s verifies nothing on outcome %q, but package analysis counts a credential", r.typ.Name, outcome)
	}
	if verified || len(findings) == 0 || c.User() == userBefore {
		return
	}
	earlierNodes := []string{"PersistentCookieDecisionNode"}
	if c.Ending.User != identifiedBefore {
		earlierNodes = []string{"UsernameCollectorNode", "DataStoreDecisionNode", "UsernameCollectorNode"}
	}
	if !r.runsScript() && len(r.analyzeAfter(outcome, earlierNodes...)) == 0 {
		r.t.Errorf("%s changes the user on outcome %q: declare that with Config.On", r.typ.Name, outcome)
	}
}

// mayLeaveMethodUnrecorded reports whether the node's success outcome records no method in cases
// that the analysis derives from the rest of the path: the account or authenticator is new, or no
// earlier node has sent the code or link to the user. The methods of a session are recorded in that session.
func (r *transcriptRunner) mayLeaveMethodUnrecorded() bool {
	return slices.Contains([]string{
		"CreateObjectNode", "IotRegistrationNode", "ProvisionDynamicAccountNode", "SessionUserDecisionNode",
		"OathTokenVerifierNode", "OneTimePasswordCollectorDecisionNode", "EmailSuspendNode",
	}, r.typ.Name)
}

func (r *transcriptRunner) runsScript() bool {
	return r.typ.Help.Category == node.CategoryScripts
}

// analyzeAfter analyzes a journey that passes nodes of the given types and then the runner's node,
// and that succeeds only if the runner's node takes the outcome.
func (r *transcriptRunner) analyzeAfter(outcome tree.Outcome, earlierTypes ...string) []analysis.Finding {
	t := &tree.Tree{Name: "Main", Entry: r.config.ID, Nodes: map[tree.NodeID]tree.Vertex{
		r.config.ID: {Type: r.config.Type, Connections: map[tree.Outcome]tree.NodeID{outcome: tree.Success}},
	}}
	set := &tree.Set{Trees: map[string]*tree.Tree{t.Name: t}, Nodes: map[tree.NodeID]tree.Config{r.config.ID: r.config}}
	for i, typeName := range slices.Backward(earlierTypes) {
		id := tree.NodeID(strconv.Itoa(i))
		t.Nodes[id] = tree.Vertex{Type: typeName, Connections: map[tree.Outcome]tree.NodeID{node.Next: t.Entry, node.True: t.Entry}}
		t.Entry, set.Nodes[id] = id, tree.Config{ID: id, Type: typeName, Attributes: map[string]json.RawMessage{}}
	}
	return slices.DeleteFunc(analysis.Analyze(set, nil, t.Name, r.types), func(f analysis.Finding) bool { return !f.Kind.EndsInSuccess() })
}
