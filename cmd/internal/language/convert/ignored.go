package convert

// Patterns for the settings that do not affect a Brain's results. Any other setting is either read
// or refused.
const (
	// ignoredOrigin records how the files were made.
	ignoredOrigin = `_* *_version name_or_path model_name unsloth_* transformers.js_config
		is_llama_config `
	// ignoredRuntime chooses how transformers computes and returns the same numbers.
	ignoredRuntime = `dtype torch_dtype use_bfloat16 torchscript use_cache cache_implementation
		attn_implementation output_attentions output_hidden_states output_past output_scores
		output_logits return_dict return_dict_in_generate chunk_size_feed_forward pretraining_tp
		reorder_and_upcast_attn `
	// ignoredTraining applies only during training.
	ignoredTraining = `*dropout *dropout_prob *_pdrop initializer_range gradient_checkpointing
		finetuning_task sinusoidal_pos_embds tf_legacy_loss `
	// ignoredHeads belongs to other heads and tasks, or repeats the shape of a tensor.
	ignoredHeads = `summary_* pooler_* id2label label2id num_labels problem_type task_specific_params
		tie_word_embeddings tie_weights_ tie_encoder_decoder n_ctx n_special predict_special_tokens
		directionality is_decoder `
	// ignoredTokens repeats the tokeniser's files.
	//nolint:gosec // names of settings, not credentials
	ignoredTokens = `bos_token_id eos_token_id eos_token_ids pad_token_id sep_token_id cls_token_id
		unk_token_id mask_token_id tokenizer_class `
	// sampling holds the defaults of generate, for which a client has its own options.
	sampling = `do_sample temperature top_k top_p min_p typical_p *_cutoff *_penalty
		*no_repeat_ngram_size num_beams num_beam_groups early_stopping num_return_sequences
		max_length max_new_tokens min_length min_new_tokens remove_invalid_values `

	ignoredGeneration = ignoredOrigin + ignoredRuntime + ignoredTokens + sampling +
		`assistant_* num_assistant_* target_lookbehind `
	ignoredConfig = ignoredGeneration + ignoredTraining + ignoredHeads

	// ignoredTokeniser applies to batches, to decoding or to the creation of tokenizer.json.
	// Package vocabulary reads the settings that accompany vocab.txt.
	ignoredTokeniser = ignoredOrigin + `*_token *_special_tokens *_file *_class chat_template backend
		is_local local_files_only use_fast from_slow vocab_size model_input_names model_max_length
		max_len max_length stride pad_* padding padding_side truncation truncation_* trim_offsets
		errors clean_up_tokenization_spaces use_default_system_prompt sp_model_kwargs legacy
		do_lower_case do_basic_tokenize never_split strip_accents tokenize_chinese_chars
		add_prefix_space added_tokens_decoder`
)
