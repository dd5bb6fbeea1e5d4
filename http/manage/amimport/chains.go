package amimport

import (
	"slices"
	"strings"

	"sojourn/internal/amexport"
	"sojourn/internal/realm"
)

// The chain that is the default login of a new realm in PingAM, and its only module.
const (
	stockChain  = "ldapService"
	stockModule = "DataStore"
)

// mayBeLostChain reports whether o is a file that could not be read, or not as the chain that its name suggests.
func mayBeLostChain(o amexport.Object) bool {
	return o.Kind == amexport.KindOther && !o.IsGlobal &&
		(o.Section == "authenticationChains" || o.Type == amexport.TypeFile && (o.Err != nil || strings.Contains(strings.ToLower(o.File), "chain")))
}

// howToSupplyStockChain returns the next step if the stock chain or its module is missing. The stock chain must not
// replace an unreadable one, which could have a second factor.
func (p *plan) howToSupplyStockChain() string {
	if p.lostChainFile != "" {
		return p.lostChainFile + " may hold it, but cannot be read. Repair that file or export it again, and import again."
	}
	return `If it is PingAM's stock chain, which checks a password with the DataStore module, import again with the stock chain (--stock-chain). ` +
		`Otherwise export the chains and modules too.`
}

// linkChains makes each chain need its modules. The other modules are not imported, because each could be a way to log in.
func (p *plan) linkChains(objects []amexport.Object) {
	if i := slices.IndexFunc(objects, mayBeLostChain); i >= 0 {
		p.lostChainFile = objects[i].File
		p.StockChain = false
	}
	chainKey := key{kind: realm.KindAuthChain, id: stockChain}
	if p.StockChain && p.exportedDefault() == stockChain && p.byKey[chainKey] == nil && p.byKey[key{kind: realm.KindTree, id: stockChain}] == nil {
		p.addUnit(chainKey, "", object{"authChainConfiguration": []any{object{"module": stockModule, "criteria": "REQUIRED", "options": object{}}}})
	}
	modules := map[string]*unit{} // by name in lower case
	for _, u := range p.units {
		if u.kind == realm.KindAuthModule {
			u.isPart = true
			modules[strings.ToLower(u.id)] = u
		}
	}
	for _, chain := range p.ofKind(realm.KindAuthChain) {
		switch {
		case chain.id == amsterLogin:
			chain.skip(reasonStock)
		case p.byKey[key{kind: realm.KindTree, id: chain.id}] != nil:
			chain.skip("the export has a journey of the same name")
		default:
			p.linkModules(chain, modules)
		}
	}
}

func (p *plan) linkModules(chain *unit, modules map[string]*unit) {
	for _, entry := range listAt(chain.body, "authChainConfiguration") {
		name := textAt(entry, "module")
		lower := strings.ToLower(name)
		if modules[lower] == nil && p.StockChain && strings.EqualFold(name, stockModule) {
			modules[lower] = p.addUnit(key{kind: realm.KindAuthModule, id: name}, "", object{"_type": object{"_id": lower}})
			modules[lower].isPart = true
		}
		module := modules[lower]
		if module == nil {
			if strings.EqualFold(name, stockModule) && !p.isStored(key{kind: realm.KindAuthModule, id: name}) {
				chain.block("the export lacks its module "+name, p.howToSupplyStockChain())
			}
			continue
		}
		if module.id == lower { // frodo writes the names of modules in lower case
			module.id = name
			module.Name = name
		}
		chain.needs = append(chain.needs, module)
		if settings := p.byKey[authenticationKey()]; settings != nil && valueAt(settings.body, "security", "moduleBasedAuthEnabled") == true {
			module.warn("the import enables module-based login, so a client can log in with this module alone, without the rest of its chain; " +
				"to prevent that, set security.moduleBasedAuthEnabled to false in the export")
		}
	}
}
