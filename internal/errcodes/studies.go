package errcodes

// studies are the refusals about studies.
func studies() []Row {
	return []Row{
		{
			180, "unknown_study", NotFound,
			"No study has the digest. A study is dropped 30 days after it has ended.",
			"Check the name with `cerberus study list`.",
		},
		{
			181, "study_limit", ResourceExhausted,
			"The owner or the cluster has too many studies, or too many contributions to them.",
			"Lower \"most\" in the study file, or wait: a study is dropped 30 days after it has ended.",
		},
		{
			182, "study_phase", FailedPrecondition,
			"The study still waits for an earlier step.",
			"Run the command again later; `cerberus study show` tells which step is missing.",
		},
		{
			183, "study_closed", FailedPrecondition,
			"The study is full, has ended, or is past the time for this step.",
			"`cerberus study show` tells how far the study is; its owner can open a new one.",
		},
		{
			184, "study_conflict", AlreadyExists,
			"The study already records a different key, contribution, list, check or share.",
			"Run the command again in the home directory that made the first one.",
		},
	}
}
