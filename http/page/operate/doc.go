// Package operate serves the web console for operators and the help desk. It shows the cluster's
// health, login statistics, the reasons for failed logins, and why a particular user cannot log in.
//
//	Serve             authenticates the viewer and checks the role
//	  showOverview    current status; the script refreshes it while it is visible
//	  showSearch      searches logins and users
//	  showLogin       one login, step by step
//	  showUser        whether a user can log in and why not, with help desk buttons
//	    runAction     handles a help desk button
//
// The console gets all its data from the REST API with the viewer's credentials, so it can show and
// do only what the viewer's role allows. Automatic refreshes do not reset the session's idle time:
// an unattended screen is signed out like any other browser, and displays a notice.
package operate
