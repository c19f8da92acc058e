package config

import (
	"strings"
	"time"
)

// Defaults of scheduled backups, which together cover two days.
const (
	BackupIntervalDefault = time.Hour
	BackupKeepDefault     = 48
)

// BacksUpToBucket reports whether BackupTo is the address of a bucket rather than a directory.
func (c Config) BacksUpToBucket() bool { return strings.Contains(c.BackupTo, "://") }

func (c Config) validateBackups() error {
	switch {
	case c.BackupTo == "":
		return nil
	case c.BackupInterval < time.Minute:
		return invalid("backup_interval", "is %s; it must be at least 1m", c.BackupInterval)
	case c.BackupKeep < 1:
		return invalid("backup_keep", "is %d; it must be at least 1", c.BackupKeep)
	}
	return nil
}
