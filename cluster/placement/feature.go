package placement

// Feature is a capability that the previous release lacks, so that no member may use it while one of
// that release can still belong to the cluster. Its value is the feature level that enables it, which
// is the protocol version of the release that added it.
type Feature int

// The features of release 0.5.0.
const (
	// FeatureTransactions commits a change, its revocations and its jobs in one raft entry.
	FeatureTransactions Feature = 10
	// FeatureJobs runs follow-up work from the replicated job queue.
	FeatureJobs Feature = 10
	// FeatureRealmKeys signs the tokens of each realm with keys of its own.
	FeatureRealmKeys Feature = 10
	// FeatureACME orders certificates, whose challenges every member must answer.
	FeatureACME Feature = 10
	// FeatureSignInMethods enforces the switches of the sign-in methods, and mfa.requirePasskey.
	FeatureSignInMethods Feature = 10
	// FeatureStoredHosts applies the public URL, the SMTP server and the LDAP directories that are stored in the cluster.
	FeatureStoredHosts Feature = 10
	// FeatureForwardAuthApps applies the access rules of stored forward auth applications.
	FeatureForwardAuthApps Feature = 10
	// FeatureChains runs authentication chains and modules.
	FeatureChains Feature = 10
	// FeaturePolicies evaluates authorization policies.
	FeaturePolicies Feature = 10
	// FeaturePasswordGrant serves the OAuth password grant.
	FeaturePasswordGrant Feature = 10
	// FeatureAgents logs agents in with their profiles.
	FeatureAgents Feature = 10
)

// The releases that introduced OldestProtocol and Protocol.
const (
	PreviousRelease = "0.4.0"
	CurrentRelease  = "0.5.0"
)
