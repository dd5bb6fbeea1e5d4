package amimport

import (
	"regexp"
	"slices"
	"strings"

	"sojourn/internal/amexport"
	"sojourn/internal/realm"
)

// PingAM's own policy sets and resource types.
const (
	delegationSet  = "sunAMDelegationService"
	delegationType = "20a13582-1f32-4f83-905f-f71ff4e2e00d"
	scopeSet       = "oauth2Scopes"
	scopeType      = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b"
)

const wholeSets = "a policy set is imported completely or not at all, because a missing policy could widen access"

func isAuthorization(kind realm.DocumentKind) bool {
	return kind == realm.KindPolicy || kind == realm.KindPolicySet || kind == realm.KindResourceType
}

// linkPolicies makes each policy set and its policies need each other.
func (p *plan) linkPolicies(objects []amexport.Object) {
	unreadable := slices.IndexFunc(objects, mayBeLostPolicy)
	for _, u := range slices.Clone(p.units) {
		if u.kind != realm.KindPolicy {
			continue
		}
		setKey := key{kind: realm.KindPolicySet, id: textAt(u.body, "applicationName")}
		switch {
		case setKey.id == delegationSet:
			u.skip(reasonStock)
			continue
		case setKey.id == "":
			u.block("it names no policy set", nextCorrect)
			unreadable = slices.IndexFunc(objects, func(o amexport.Object) bool { return o.File == u.File })
			continue
		case p.byKey[setKey] == nil:
			p.addUnit(setKey, "", nil).isPart = true // the realm may have it
		}
		u.needs = append(u.needs, p.byKey[setKey])
		p.byKey[setKey].needs = append(p.byKey[setKey].needs, u)
		if p.source != p.target {
			p.renameRealm(u.body)
		}
	}
	for _, set := range p.ofKind(realm.KindPolicySet) {
		if set.id == delegationSet || set.id == scopeSet && len(set.needs) == 0 {
			set.skip(reasonStock)
			continue
		}
		if unreadable >= 0 {
			set.block(objects[unreadable].File+" may hold one of its policies; "+wholeSets, nextDepends)
		}
		for _, id := range listAt(set.body, "resourceTypeUuids") {
			if resourceType := p.byKey[key{kind: realm.KindResourceType, id: textAt(id)}]; resourceType != nil {
				set.needs = append(set.needs, resourceType)
			}
		}
	}
	for _, u := range p.ofKind(realm.KindResourceType) {
		u.isPart = u.id == delegationType || u.id == scopeType
		if name := textAt(u.body, "name"); name != "" {
			u.Name = name
		}
	}
}

var policyFile = regexp.MustCompile(`(?i)(^|/)policy/|policies|\.policy(set)?\.`)

// mayBeLostPolicy reports whether o is a file that could not be read as the policy that its name suggests.
func mayBeLostPolicy(o amexport.Object) bool {
	if o.Kind != amexport.KindOther {
		return false
	}
	return o.Section == "policy" || o.Type == amexport.TypeFile && policyFile.MatchString(o.File)
}

// identityName matches a user or group in a policy, such as "id=staff,ou=group,o=alpha,ou=services,ou=am-config".
var identityName = regexp.MustCompile(`(?i)^(id=.*?,ou=\w+,)((?:o=[^,]+,)+ou=services,)?(.*)$`)

// realmInIdentity returns the part of an identity's name that stands for its realm.
func realmInIdentity(name realm.Name) (dn string) {
	if name == realm.Root {
		return ""
	}
	for segment := range strings.SplitSeq(string(name[1:]), "/") {
		dn = "o=" + segment + "," + dn
	}
	return dn + "ou=services,"
}

// renameRealm replaces the source realm with the target in the subjects and conditions of a policy.
func (p *plan) renameRealm(value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			p.renameRealm(item)
		}
	case object:
		identities := listAt(value, "subjectValues")
		for i, identity := range identities {
			if parts := identityName.FindStringSubmatch(textAt(identity)); parts != nil && strings.EqualFold(parts[2], realmInIdentity(p.source)) {
				identities[i] = parts[1] + realmInIdentity(p.target) + parts[3]
			}
		}
		if name := textAt(value, "authenticateToRealm"); p.isSource(name) {
			value["authenticateToRealm"] = string(p.target)
		}
		for _, field := range []string{"authenticateToService", "strategySpecifier"} {
			if name, journey, hasRealm := strings.Cut(textAt(value, field), ":"); hasRealm && p.isSource(name) {
				value[field] = string(p.target) + ":" + journey
			}
		}
		for _, inner := range value {
			p.renameRealm(inner)
		}
	}
}

func (p *plan) isSource(name string) bool {
	parsed, err := realm.Parse(name)
	return name != "" && err == nil && strings.EqualFold(string(parsed), string(p.source))
}
