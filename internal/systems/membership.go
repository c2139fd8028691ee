package systems

// UpgradeSetting returns the setting for the second version. what says how processes name one.
func UpgradeSetting(to *string, what string) Setting {
	return Setting{
		Name: "upgrade-to", To: to, Group: GroupFaults, Places: []Place{Processes, Containers},
		Usage: "what the faults upgrade and rolling-upgrade install: " + what + ", or an image with --on docker",
	}
}
