package errcodes

// requests are the refusals about what can be wrong with any command.
func requests() []Row {
	return []Row{
		{
			1, "invalid_argument", InvalidArgument,
			"A field violates the schema or a limit.",
			"Correct the named field.",
		},
		{
			2, "undecodable", Internal,
			"The log could not decode the command.",
			"Send a command that this version writes.",
		},
		{
			3, "unsupported", Unimplemented,
			"The cluster does not support the command yet.",
			"Upgrade every node, then run `cerberus cluster upgrade`.",
		},
		{
			4, "not_bootstrapped", Unavailable,
			"The cluster has no id yet.",
			"Bootstrap the cluster first.",
		},
		{
			5, "already_bootstrapped", FailedPrecondition,
			"The cluster has a different id.",
			"Use the cluster's own id and roles, or start a new cluster in another data directory.",
		},
		{
			6, "request_expired", Unauthenticated,
			"The request expired before it was applied.",
			"Check the clock and whether the request took effect, then sign it again.",
		},
		{
			7, "nonce_reused", Unauthenticated,
			"The signer used the nonce for another request, or replayed a call that may not be retried.",
			"Sign the request again with a fresh nonce.",
		},
		{
			8, "request_table_full", ResourceExhausted,
			"The table of recent requests is full.",
			"Try again in a few minutes.",
		},
		{
			9, "permission_denied", PermissionDenied,
			"The signer lacks the role.",
			"Ask an admin for it: `cerberus role grant ADDRESS ROLE`.",
		},
		{
			10, "last_admin", FailedPrecondition,
			"The last admin cannot be revoked.",
			"Grant the admin role to another address first: `cerberus role grant ADDRESS admin`.",
		},
		{
			11, "account_table_full", ResourceExhausted,
			"Too many addresses hold roles.",
			"Revoke unused roles: `cerberus role revoke ADDRESS ROLE`.",
		},
	}
}

// blobs are the refusals about blobs.
func blobs() []Row {
	return []Row{
		{
			20, "unknown_blob", NotFound,
			"No such blob is committed as that kind.",
			"Upload the blob, then retry the request.",
		},
		{
			21, "blob_conflict", InvalidArgument,
			"The digest was committed with a different size.",
			"Check the size of the blob with that digest.",
		},
		{
			22, "blob_in_use", FailedPrecondition,
			"The blob is still referenced.",
			"Retire the module or prune the tasks that use it.",
		},
		{
			23, BlobQuota, ResourceExhausted,
			"The owner's storage quota is exceeded.",
			BlobQuotaFix,
		},
		{
			24, "blob_table_full", ResourceExhausted,
			"Too many blobs are committed.",
			"Forget or expire blobs, or ask the operator.",
		},
		{
			25, "blob_revoked", FailedPrecondition,
			"The blob's owner had it deleted everywhere.",
			"Upload the blob again.",
		},
		{
			26, "too_few_copies", Unavailable,
			"Too few nodes hold the blob: a node failure could lose it.",
			"Retry the request when more nodes have copied the blob.",
		},
		{
			27, "holder_limit", ResourceExhausted,
			"Enough nodes already hold the blob.",
			"Delete the copy; enough nodes have one.",
		},
		{
			28, "wrong_region", FailedPrecondition,
			"A blob or node is not in the requested regions.",
			"Use blobs and nodes in the requested regions.",
		},
		{
			29, "region_conflict", AlreadyExists,
			"The same content was committed for other regions.",
			"Encrypt again for the new regions.",
		},
	}
}

// brains are the refusals about Brains and their versions.
func brains() []Row {
	return []Row{
		{
			40, "brain_limit", ResourceExhausted,
			"All slots are in use.",
			"Retire a Brain: there are 1024 slots, 1 to 1024.",
		},
		{
			41, "brain_taken", PermissionDenied,
			"The slot belongs to another author.",
			"Choose a slot that `cerberus brain list` does not show; this one has another author.",
		},
		{
			42, "name_taken", AlreadyExists,
			"Another slot has the name.",
			"Choose another name, or register a new version in the slot that has this one.",
		},
		{
			43, "unknown_brain", NotFound,
			"The slot is free.",
			"Choose one of the Brains that `cerberus brain list` shows.",
		},
		{
			44, "unknown_module", NotFound,
			"The slot has no such version.",
			"Register the module with this Brain first.",
		},
		{
			45, "module_exists", AlreadyExists,
			"The version is already registered with different digests or parameters.",
			"Retire the version before changing it.",
		},
		{
			46, "module_not_ready", FailedPrecondition,
			"The version cannot be activated.",
			"Register the version again first.",
		},
		{
			47, "module_not_active", FailedPrecondition,
			"The version is not the active one.",
			"Accept the Brain's active version and encrypt again.",
		},
		{
			48, "version_limit", ResourceExhausted,
			"The slot has too many versions.",
			"Retire versions and let their tasks end.",
		},
	}
}

// tasks are the refusals about tasks.
func tasks() []Row {
	return []Row{
		{
			60, "unknown_arguments", InvalidArgument,
			"The version has no variant for these public arguments.",
			"Use arguments that the manifest lists.",
		},
		{
			61, "plan_mismatch", FailedPrecondition,
			"The Plan is not the registered one.",
			"Derive the Plan from the active version.",
		},
		{
			62, "key_set_required", InvalidArgument,
			"The Plan needs a key set.",
			"Upload the key set that the Plan lists.",
		},
		{
			63, "task_conflict", AlreadyExists,
			"The task id was already used for different content.",
			"Sign the submission again with a fresh nonce.",
		},
		{
			64, "idempotency_conflict", AlreadyExists,
			"The idempotency key belongs to another task.",
			"Use a fresh idempotency key.",
		},
		{
			65, "client_quota", ResourceExhausted,
			"The client has too many open tasks, or too many paid answers that it has not confirmed.",
			"Wait until some of your tasks have ended, or remove paid ones with `cerberus tasks rm`.",
		},
		{
			66, "queue_full", ResourceExhausted,
			"The task queue is full.",
			"Try again when the queue is shorter.",
		},
		{
			67, "task_table_full", ResourceExhausted,
			"The task table is full.",
			"Try again after old tasks have been pruned.",
		},
		{
			68, "unknown_task", NotFound,
			"The task does not exist.",
			"Check the id; old tasks are pruned.",
		},
		{
			69, "task_not_queued", FailedPrecondition,
			"The task is no longer queued.",
			"Choose another task.",
		},
		{
			70, "stale_fence", Aborted,
			"The task was leased again.",
			"Drop the result; the task was leased again.",
		},
		{
			71, "task_ended", FailedPrecondition,
			"The task has ended.",
			"Nothing is left to do; the task has ended.",
		},
		{
			72, "task_open", FailedPrecondition,
			"The task or its attestation is still in progress.",
			"Cancel the task, or wait until it and its attestation end.",
		},
		{
			73, "node_barred", FailedPrecondition,
			"The node's proof for this task was rejected.",
			"Leave the task to another node.",
		},
		{
			74, "lease_limit", ResourceExhausted,
			"The node has leased too many tasks.",
			"Finish or fail the tasks that the node has leased.",
		},
	}
}

// proofs are the refusals about proofs and verdicts.
func proofs() []Row {
	return []Row{
		{
			80, "no_setup", FailedPrecondition,
			"The cluster has no setup for proofs.",
			"Ask an admin to configure a setup, or do not request a proof.",
		},
		{
			81, "setup_mismatch", FailedPrecondition,
			"The cluster uses a different setup for proofs.",
			"Compare the cluster's setup with the one that you trust.",
		},
		{
			82, "proof_not_awaited", FailedPrecondition,
			"The task is not waiting for a proof.",
			"Discard the proof; it is not needed.",
		},
		{
			83, "proof_rejected", FailedPrecondition,
			"Validators already rejected this bundle.",
			"Run the task again and generate a new proof.",
		},
		{
			84, "no_proof", FailedPrecondition,
			"The verdict does not refer to a proof of the task.",
			"Judge the bundle and statement that the task names.",
		},
		{
			85, "verdict_conflict", AlreadyExists,
			"The validator already gave a different verdict on the bundle.",
			"Nothing is left to do; the first verdict counts.",
		},
		{
			86, "own_proof", PermissionDenied,
			"The validator generated the proof itself.",
			"Leave the verdict to the other validators.",
		},
		{
			87, "attestation_ended", FailedPrecondition,
			"The proof was already judged.",
			"Nothing is left to do; the attestation has ended.",
		},
	}
}

// nodes are the refusals about nodes and their tokens.
func nodes() []Row {
	return []Row{
		{
			100, "token_refused", PermissionDenied,
			"The token is unknown, used, expired, or for different roles.",
			"Ask an admin for a new token that grants the node's roles: `cerberus cluster token`.",
		},
		{
			101, "token_table_full", ResourceExhausted,
			"Too many tokens are unused.",
			"Try again after a token has been used or has expired.",
		},
		{
			102, "unknown_node", NotFound,
			"No such node is a member.",
			"Choose one of the nodes that `cerberus cluster nodes` shows.",
		},
		{
			103, "node_conflict", AlreadyExists,
			"The node is already a member with a different record.",
			"Change the node's record instead of joining again.",
		},
		{
			104, "node_table_full", ResourceExhausted,
			"The cluster has too many nodes.",
			"Remove nodes that are gone: `cerberus cluster remove`.",
		},
		{
			105, "voter_limit", ResourceExhausted,
			"The cluster would have no voter, or too many.",
			"Let the node join without a vote; 1 to 7 nodes vote.",
		},
		{
			106, "last_voter", FailedPrecondition,
			"No voter would remain.",
			"Make another node a voter first.",
		},
		{
			107, "seat_limit", ResourceExhausted,
			"All seats at the Brain are in use.",
			"Work for another Brain, or try again in a day.",
		},
	}
}

// challenges are the refusals about the measurement of miners.
func challenges() []Row {
	return []Row{
		{
			120, "challenge_open", FailedPrecondition,
			"The challenge is not answered or settled yet.",
			"Wait until the challenge is answered or over.",
		},
		{
			121, "challenge_ended", FailedPrecondition,
			"No such challenge is open.",
			"Nothing is left to do; the challenge is over.",
		},
		{
			122, "challenge_limit", ResourceExhausted,
			"Too many challenges are open.",
			"Try again when other challenges are over.",
		},
		{
			123, "commitment_mismatch", InvalidArgument,
			"The salt and answer do not match the validator's commitment.",
			"Open the commitment with the salt and answer that it was computed from.",
		},
	}
}

// libraries are the refusals about collections of texts.
func libraries() []Row {
	return []Row{
		{
			140, "unknown_library", NotFound,
			"No such library is published, or the collection has expired.",
			"Check the name with `cerberus library list`, and use the current version.",
		},
		{
			141, "library_taken", PermissionDenied,
			"The library belongs to another author.",
			"Choose another name; only its author or an admin can remove a library.",
		},
		{
			142, "serial_used", AlreadyExists,
			"The library already has this serial number or a higher one.",
			"Build the collection again with a serial number above the newest one.",
		},
		{
			143, "library_limit", ResourceExhausted,
			"Too many libraries are published.",
			"Remove unused libraries: `cerberus library remove`.",
		},
		{
			144, "name_of_library", AlreadyExists,
			"A library has the name.",
			"Choose another name, or remove the library.",
		},
	}
}

// seals are the refusals about sealed lists and sealed Brains.
func seals() []Row {
	return []Row{
		{
			145, "unknown_seal", NotFound,
			"No seal has the name.",
			"Check the name with `cerberus seal show`.",
		},
		{
			146, "name_of_seal", AlreadyExists,
			"A seal has the name.",
			"Choose another name; only its author or an admin can remove a seal.",
		},
		{
			147, "seal_serial", AlreadyExists,
			"The author has already published this serial of the seal or a higher one.",
			"Run the command again; it takes the next serial.",
		},
		{
			148, "seal_limit", ResourceExhausted,
			"Too many seals are published.",
			"Remove unused seals: `cerberus seal remove`.",
		},
	}
}

// network are the refusals about receipts, units and licences.
func network() []Row {
	return []Row{
		{
			160, "too_few_units", ResourceExhausted,
			"The account has too few spendable units.",
			"Check the account: `cerberus account`. Units earned today are held for a day. " +
				"Units come from an admin (`cerberus network issue`) or another account.",
		},
		{
			161, "price_rose", FailedPrecondition,
			"The run costs more than the order allows.",
			"Check the Brain's price and order again.",
		},
		{
			162, "no_units", FailedPrecondition,
			"This cluster has no units, or its terms do not allow this.",
			"Check its terms: `cerberus network`. An admin can change them.",
		},
		{
			163, "not_signed", Unauthenticated,
			"The command's typed data lacks a valid signature from its signer.",
			"Use a newer release of the client, which signs it; a wallet has to show " +
				"exactly the fields of the call.",
		},
		{
			164, "allowance_spent", ResourceExhausted,
			"The signer has no allowance from the account, or this payment would exceed it.",
			"Ask the owner of the account for an allowance: `cerberus account allow`.",
		},
		{
			165, "no_validator", FailedPrecondition,
			"Too few validators of other operators are in the task's regions to judge its proof.",
			"Ask an admin to add a validator of another operator: `cerberus cluster token`. If the " +
				"question is bound to regions, allowing more regions may help.",
		},
		{
			166, "bond_too_small", FailedPrecondition,
			"The bond does not cover the prices of the node's open tasks.",
			"Put up a larger bond: `cerberus account bond`.",
		},
		{
			167, "node_lapsed", FailedPrecondition,
			"The node let the lease of a priced task expire, and is temporarily barred from priced tasks.",
			"Check the node's log; the bar is lifted automatically.",
		},
		{
			168, "licence_needed", PermissionDenied,
			"The slot requires a licence that the signer does not own.",
			"Get one with `cerberus brain mint`, or use the number of one that you have.",
		},
		{
			169, "licence_locked", FailedPrecondition,
			"The licence cannot be transferred or released yet.",
			"`cerberus brain list` shows until when it is locked.",
		},
		{
			170, "budget_spent", ResourceExhausted,
			"The account has used up its work budget for this month.",
			"Wait for the next month, or ask an admin for a larger budget: `cerberus " +
				"account budget`.",
		},
		{
			171, "not_held", FailedPrecondition,
			"The payment is no longer held, or was already corrected.",
			"Payments can be corrected until the end of the next day (UTC). After that, ask the " +
				"recipient to return the units: `cerberus account send`.",
		},
		{
			172, "page_mismatch", FailedPrecondition,
			"The page of receipts does not match the state.",
			"Check the node's log; the node rebuilds the page.",
		},
		{
			173, "restored", FailedPrecondition,
			"The request was signed too soon after a restore or `cerberus cluster set-time`: it may " +
				"already have been applied.",
			"Try again later: priced questions and admin commands work within ten minutes, " +
				"at the time that `cerberus doctor` shows, and transfers within an hour.",
		},
		{
			174, "purse_table_full", ResourceExhausted,
			"Too many accounts have units, or there are too many allowances.",
			"Send units to an account that already has some, or end unused allowances.",
		},
		{
			175, "receipts_wait", ResourceExhausted,
			"Too many receipts are waiting for enough nodes to store them.",
			"Ask an admin to check the nodes' logs: some nodes are down or out of disk space. Then try " +
				"again.",
		},
		{
			176, "not_operator", PermissionDenied,
			"The node works for another account.",
			"Start the node with `--account ADDRESS`, or have the account that it works for put up " +
				"the bond.",
		},
	}
}
