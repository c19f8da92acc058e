"""Writes random models and conversations for TestAgainstTransformers.

Run it in this directory. Its arguments are the output directory and any files with chat templates.
"""

import itertools
import random
import re
import sys
from pathlib import Path
from typing import Any

import generate
import transformers as tf

PIECES = ["<think>", "</think>", "\n", "\n\n", " ", "\x1f", "The", " the", "no", "42", "é", "."]


def conversation(r: random.Random) -> list[tuple[str, str]]:
    roles = ["system"] * r.randrange(2) + ["user", "assistant"] * r.randrange(4) + ["user"]
    return [(role, "a".join("".join(r.choices(PIECES, k=3)) for _ in "12")) for role in roles]


def write_templates(out: Path, templates: dict[str, str], r: random.Random) -> None:
    for (name, template), metaspace in itertools.product(templates.items(), [False, True]):
        t = generate.train(metaspace)
        t.add_tokens(["<think>", "</think>"])
        t.add_special_tokens(re.findall(r"<[|｜][\w▁]+[|｜]>|<\w+_of_turn>|\[/?[A-Z_]+]", template))
        directory = out / f"{name}-{'metaspace' if metaspace else 'bytes'}"
        tokenizer = generate.save_tokenizer(directory, t, template)
        # The importer hides the date from templates.
        tokenizer.chat_template = template.replace("strftime_now", "no_date")
        cases = [generate.chat_case(tokenizer, conversation(r)) for _ in range(50)]
        generate.write(directory / "reference.json", cases)


def write_models(out: Path, r: random.Random) -> None:
    for family, i in itertools.product(["Llama", "Mistral", "Qwen2", "Qwen3"], range(4)):
        settings: dict[str, Any] = dict(
            vocab_size=320,
            eos_token_id=0,
            hidden_size=32,
            intermediate_size=r.choice([24, 48]),
            num_hidden_layers=2,
            num_attention_heads=4,
            num_key_value_heads=r.choice([1, 2, 4]),
            head_dim=r.choice([6, 8, 16]),
            hidden_act=r.choice(["silu", "gelu", "relu"]),
            rms_norm_eps=r.choice([1e-6, 0.1]),
            attention_bias=i % 2 == 0,
            mlp_bias=i < 2,
            tie_word_embeddings=r.random() < 0.5,
            sliding_window=r.choice([None, 256]),
            rope_parameters=dict(rope_type="linear", rope_theta=10.0 ** (i + 2), factor=i + 1.0),
        )
        cls, config = getattr(tf, family + "ForCausalLM"), getattr(tf, family + "Config")
        template = r.choice([t for name, t in generate.TEMPLATES.items() if name != "no-system"])
        generate.decoder(str(out / f"{family}-{i}"), cls, config(**settings), template, exact=True)


if __name__ == "__main__":
    further = {Path(name).stem: Path(name).read_text() for name in sys.argv[2:]}
    write_templates(Path(sys.argv[1], "templates"), generate.TEMPLATES | further, random.Random(1))
    write_models(Path(sys.argv[1], "models"), random.Random(1))
