// Package chain compiles PingAM's authentication chains to journeys.
//
// A chain is an ordered list of modules, each with a criterion that decides whether the login continues. Only chains
// and modules are stored. Their journeys are derived whenever they are read, so they cannot be out of date.
//
//   - chain.go and module.go decode and check the two kinds of documents, and warnings.go lists what works
//     differently than in PingAM.
//   - compile.go connects the modules by their criteria, and fragment.go has the nodes of each type of module.
//   - load.go reads a chain and its modules from a realm's documents.
package chain
