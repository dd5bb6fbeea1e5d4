// Package replication connects the stores of a cluster. It replicates the raft log to every member
// and provides RPC between the stores.
//
// [Node] wraps hashicorp/raft. It adds helper methods and a transport that works around problems in
// the library (pipelines.go, streams.go, transport.go). [Endpoint] sends and serves RPC messages,
// and tracks the protocol versions of the other members (protocols.go). Both use a [Network], which
// is the store's only interface to the cluster.
package replication
