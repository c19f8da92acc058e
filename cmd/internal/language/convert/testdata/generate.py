"""Writes the tiny random models of the tests, and what the transformers library computes with them.

Run it in this directory with torch and transformers installed. With a directory of real models as
its argument, it writes their references to real/ instead.
"""

import itertools
import json
import shutil
import sys
from pathlib import Path
from typing import Any

import tokenizers
import torch
import transformers as tf

torch.set_grad_enabled(False)
torch.set_num_threads(1)

PROSE = Path("real/prose.txt").read_text()
TEXTS = [
    "The node computes on data that it cannot read.",
    "Größe, naïve café: 42 keys!",
    "no",
    "A client checks every product before it uses the result, and a wrong answer is refused.",
]
CONVERSATIONS = [
    [("user", TEXTS[0])],
    [("system", "Be brief."), ("user", "\n " + TEXTS[1] + " ")],
    [("user", TEXTS[2]), ("assistant", TEXTS[3]), ("user", TEXTS[0] + "\n\n")],
]
REASONED = [
    [("user", "Hi"), ("assistant", "<think>\nlong thought\n</think>\n\nHello"), ("user", "Ok")],
    [("system", "Be brief."), ("user", "</think>?"), ("assistant", "\nno"), ("user", "Why")],
]
SPECIAL = ["<|endoftext|>", "<|im_start|>", "<|im_end|>"]

# Chat templates in the styles of common model families.
TEMPLATES = {
    "default-system": "{% for m in messages %}{% if loop.first and m['role'] != 'system' %}"
    "{{ '<|im_start|>system\nYou help.<|im_end|>\n' }}{% endif %}"
    "{{ '<|im_start|>' + m['role'] + '\n' + m['content'] + '<|im_end|>' + '\n' }}{% endfor %}"
    "{% if add_generation_prompt %}{{ '<|im_start|>assistant\n' }}{% endif %}",
    "header-and-trim": """{{- bos_token }}
{%- if not tools is defined %}
    {%- set tools = none %}
{%- endif %}
{%- if messages[0]['role'] == 'system' %}
    {%- set system = messages[0]['content']|trim %}
    {%- set messages = messages[1:] %}
{%- else %}
    {%- set system = "" %}
{%- endif %}
{{- "<|im_start|>system\\n\\n" }}
{%- if tools is not none %}
    {{- tools | tojson }}
{%- endif %}
{{- "Knowledge: 2023\\n\\n" + system + "<|im_end|>" }}
{%- for m in messages %}
    {%- if not (m.role == 'tool' or 'tool_calls' in m) %}
        {{- '<|im_start|>' + m['role'] + '\\n\\n' + m['content'] | trim + '<|im_end|>' }}
    {%- endif %}
{%- endfor %}
{%- if add_generation_prompt %}
    {{- '<|im_start|>assistant\\n\\n' }}
{%- endif %}
""",
    "block-lines": """{% for m in messages %}
  {% if m.role == 'assistant' %}
<|im_start|>model
{{ m.content }} {{ eos_token }}
  {% else %}
<|im_start|>{{ m.role }}
{{ m.content }}
{{ eos_token }}
  {% endif %}
{% endfor %}
{% if add_generation_prompt %}
<|im_start|>model
{% endif %}
""",
    "no-system": "{{ bos_token }}{% for m in messages %}"
    "{% if (m['role'] == 'user') != (loop.index0 % 2 == 0) %}"
    "{{ raise_exception('roles must alternate') }}{% endif %}{% if m['role'] == 'user' %}"
    "{{ '[INST] ' + m['content'] + ' [/INST]<|im_start|>' }}"
    "{% else %}{{ m['content'] + eos_token }}{% endif %}{% endfor %}",
    "opens-reasoning": "{{ bos_token }}{% for m in messages %}<|im_start|>{{ m.role }}:"
    "{{ m.content.split('</think>')[-1] if m.role == 'assistant' else m.content }}<|im_end|>"
    "{% endfor %}{% if add_generation_prompt %}<|im_start|>assistant:<think>\n{% endif %}",
    "last-answer-differs": "{% for m in messages %}<|im_start|>{{ m.role }}\n"
    "{% if m.role == 'assistant' and loop.last %}<think></think>{% endif %}"
    "{% if m.role == 'assistant' and '</think>' in m.content %}"
    "{{ m.content.split('</think>')[-1].lstrip('\\n') }}{% else %}{{ m.content }}{% endif %}"
    "<|im_end|>\n{% endfor %}{% if add_generation_prompt %}<|im_start|>assistant\n{% endif %}",
    "text-first-and-end": "{% for m in messages %}{{ m.role }}\n{{ m.content }}<|endoftext|>"
    "{% endfor %}{{ 'assistant\n' if add_generation_prompt else eos_token }}",
}
for place in ["first", "last"]:
    TEMPLATES["system-in-" + place] = (
        "{% set s = messages[0].role == 'system' %}{% for m in (messages[1:] if s else messages) %}"
        "{% if m.role == 'user' %}<|im_start|> {% if s and loop." + place + " %}"
        "{{ messages[0].content }}\n\n{% endif %}{{ m.content }}<|endoftext|>"
        "{% elif m.role == 'assistant' %}{{ ' ' + m.content | trim + eos_token }}"
        "{% else %}{{ raise_exception('no such role') }}{% endif %}{% endfor %}"
    )


def write(path: Path, value: Any) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(value, ensure_ascii=False, separators=(",", ":")) + "\n")


def rounded(values: torch.Tensor, digits: int = 4) -> list[float]:
    return [round(v, digits) for v in values.tolist()]


def train(metaspace: bool) -> Any:
    """Returns a tokeniser over bytes, or one like Mistral's, which marks only the first word."""
    t: Any = tokenizers.ByteLevelBPETokenizer()
    if not metaspace:
        t.train_from_iterator([PROSE], vocab_size=316, special_tokens=SPECIAL, show_progress=False)
        return t
    merges = [("▁", c) for c in "▁aBHnOTtW"] + [("h", "e"), ("▁t", "he"), ("▁n", "o")]
    pieces = SPECIAL + [f"<0x{b:02X}>" for b in range(256)] + list("▁aBHnOTtWheo")
    ids = {p: i for i, p in enumerate(pieces + [a + b for a, b in merges])}
    t = tokenizers.Tokenizer(tokenizers.models.BPE(ids, merges, byte_fallback=True))
    t.pre_tokenizer = tokenizers.pre_tokenizers.Metaspace(prepend_scheme="first", split=False)
    t.add_special_tokens(SPECIAL)
    return t


def save_tokenizer(directory: Path, t: Any, template: str | None) -> Any:
    write(directory / "tokenizer.json", json.loads(t.to_str()))
    config = {"bos_token": SPECIAL[0], "eos_token": SPECIAL[2 if template else 0]}
    if template:
        config["chat_template"] = template
    write(directory / "tokenizer_config.json", config)
    return tf.PreTrainedTokenizerFast.from_pretrained(directory)


def word_piece(directory: Path) -> Any:
    letters = list("abcdefghijklmnopqrstuvwxyz0123456789")
    words = "the node data that it read client product result answer and is on ##s ##ed ##ing . , : !"
    vocabulary = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]"] + letters
    vocabulary += ["##" + c for c in letters if c != "s"] + words.split()
    (directory / "vocab.txt").write_text("\n".join(vocabulary) + "\n")
    write(directory / "tokenizer_config.json", {"do_lower_case": True})
    return tf.BertTokenizer.from_pretrained(directory)


def tiny(name: str, cls: Any, config: Any, exact: bool = False) -> tuple[Path, Any]:
    """Saves a model whose weights are large enough for every part to affect the result."""
    directory = Path(name)
    shutil.rmtree(directory, ignore_errors=True)
    torch.manual_seed(1)
    model = cls(config)
    for key, p in model.named_parameters():
        if p.dim() == 2:
            p.normal_(0, 0.18)
            if exact:  # quantisation to 8 bits does not change such rows
                p.mul_(127 / p.abs().amax(1, keepdim=True)).round_().div_(256)
        else:
            p.normal_(0 if key.endswith("bias") else 1, 0.2)
    model.to(torch.bfloat16).save_pretrained(directory)
    return directory, cls.from_pretrained(directory, dtype=torch.float32).eval()


def chat_case(tokenizer: Any, turns: list[tuple[str, str]]) -> dict[str, Any]:
    messages = [{"role": role, "content": text} for role, text in turns]
    case: dict[str, Any] = {"messages": messages}
    try:
        case["tokens"] = tokenizer.apply_chat_template(
            messages, add_generation_prompt=True, return_dict=False
        )
    except Exception as error:  # a template refuses a role by raising an exception
        case["error"] = str(error)
    return case


def text_case(tokenizer: Any, text: str) -> dict[str, Any]:
    return {"messages": [{"role": "user", "content": text}], "tokens": tokenizer(text).input_ids}


def decoder(name: str, cls: Any, config: Any, template: str | None, exact: bool = False) -> None:
    directory, model = tiny(name, cls, config, exact)
    t, conversations = train(config.model_type == "mistral"), CONVERSATIONS
    if config.model_type in ("qwen3", "mistral"):
        t.add_tokens(["<think>", "</think>"])
        conversations = CONVERSATIONS[:1] + REASONED
    tokenizer = save_tokenizer(directory, t, template)
    if template:
        cases = [chat_case(tokenizer, c) for c in conversations]
    else:
        cases = [text_case(tokenizer, t) for t in TEXTS[1:]]
    for case in cases:
        case["output"] = rounded(model(torch.tensor([case["tokens"]])).logits[0, -1])
    write(directory / "reference.json", cases)


def encoder(name: str, cls: Any, config: Any, pooling: str = "") -> None:
    """Writes a classifier, or a sentence encoder. Mean pooling is followed by normalisation."""
    directory, model = tiny(name, cls, config)
    tokenizer = word_piece(directory)
    if pooling:
        classes = ["Transformer", "Pooling"] + ["Normalize"] * (pooling == "mean")
        write(
            directory / "modules.json",
            [
                {"path": f"{i}_{c}" if i else "", "type": "sentence_transformers.models." + c}
                for i, c in enumerate(classes)
            ],
        )
        write(
            directory / "1_Pooling/config.json",
            {
                "pooling_mode_cls_token": pooling == "cls",
                "pooling_mode_mean_tokens": pooling == "mean",
            },
        )
    cases = [text_case(tokenizer, t) for t in TEXTS]
    for case in cases:
        output = model(torch.tensor([case["tokens"]]))[0][0]
        if pooling == "mean":
            output = torch.nn.functional.normalize(output.mean(0), dim=0)
        case["output"] = rounded(output[0] if pooling == "cls" else output)
    write(directory / "reference.json", cases)


def write_tiny() -> None:
    sizes: dict[str, Any] = dict(num_hidden_layers=2, hidden_size=32, num_attention_heads=4)
    causal: dict[str, Any] = dict(vocab_size=320, bos_token_id=0, eos_token_id=0)
    llama: dict[str, Any] = dict(intermediate_size=48, num_key_value_heads=2, **sizes, **causal)
    llama3 = dict(low_freq_factor=1.0, high_freq_factor=4.0, original_max_position_embeddings=64)
    config: Any = tf.LlamaConfig(
        **llama,
        head_dim=12,
        attention_bias=True,
        mlp_bias=True,
        max_position_embeddings=4096,
        rope_parameters=dict(rope_type="llama3", rope_theta=500.0, factor=8.0, **llama3),
    )
    decoder("llama", tf.LlamaForCausalLM, config, TEMPLATES["default-system"])
    config = tf.Qwen2Config(
        **llama,
        tie_word_embeddings=True,
        max_position_embeddings=131072,
        rope_parameters=dict(rope_type="linear", rope_theta=1000.0, factor=4.0),
    )
    decoder("qwen2", tf.Qwen2ForCausalLM, config, TEMPLATES["header-and-trim"])
    decoder("gpt2", tf.GPT2LMHeadModel, tf.GPT2Config(**sizes, **causal, n_positions=128), None)
    llama.update(num_hidden_layers=1, max_position_embeddings=512, tie_word_embeddings=True)
    config = tf.MistralConfig(**llama, sliding_window=256)
    decoder("mistral", tf.MistralForCausalLM, config, TEMPLATES["system-in-last"])
    config = tf.Qwen3Config(**llama | dict(num_attention_heads=32), head_dim=4)
    decoder("qwen3", tf.Qwen3ForCausalLM, config, TEMPLATES["last-answer-differs"])

    sizes.update(vocab_size=96, max_position_embeddings=128)
    labels = {0: "negative", 1: "neutral", 2: "positive"}
    encoder("bert", tf.BertModel, tf.BertConfig(**sizes, intermediate_size=48), "mean")
    config = tf.DistilBertConfig(**sizes, hidden_dim=48, id2label=labels)
    encoder("distilbert", tf.DistilBertForSequenceClassification, config)
    sizes.update(num_hidden_layers=1)
    config = tf.BertConfig(**sizes, intermediate_size=16, id2label=labels)
    encoder("bert-classifier", tf.BertForSequenceClassification, config)
    config = tf.DistilBertConfig(**sizes, hidden_dim=16)
    encoder("distilbert-encoder", tf.DistilBertModel, config, "cls")

    references = {}
    for model, (name, template) in itertools.product(["llama", "mistral"], TEMPLATES.items()):
        tokenizer = tf.PreTrainedTokenizerFast.from_pretrained(model, chat_template=template)
        cases = [chat_case(tokenizer, c) for c in CONVERSATIONS + REASONED]
        references[f"{model}/{name}"] = {"template": template, "cases": cases}
    write(Path("templates.json"), references)


def reviews() -> list[str]:
    """Returns 200 short reviews, most of them with mixed feelings."""
    starts = (
        "The acting is superb|The plot is thin|It starts slowly|I wanted to like it|"
        "The music is lovely|It is far too long|The jokes are old|The cast tries hard|"
        "It is no masterpiece|The story is familiar"
    )
    ends = (
        ".|, but I left smiling.|, and the ending is a mess.|, yet it is never boring.|"
        ", and I would see it again.|, but little else works.|, which some will enjoy.|"
        ", and that is all.|, though the children laughed.|, so wait for the video.|"
        ", and the pictures are stunning.|, but who cares?|, and I fell asleep.|"
        ", but it has a good heart.|, as one would expect.|, and it shows.|"
        ", but not bad at all.|, and the director knows it.|, for better or worse.|, sadly."
    )
    return [a + b for a, b in itertools.product(starts.split("|"), ends.split("|"))]


def write_real(models: Path) -> None:
    def load(name: str, cls: Any) -> tuple[Any, Any]:
        model = cls.from_pretrained(models / name, dtype=torch.float32).eval()
        return tf.AutoTokenizer.from_pretrained(models / name), model

    for name in ["SmolLM2-135M-Instruct", "SmolLM2-360M-Instruct", "distilgpt2"]:
        tokenizer, model = load(name, tf.AutoModelForCausalLM)
        ids = torch.tensor([tokenizer(PROSE).input_ids[: model.config.max_position_embeddings]])
        perplexity = round(model(ids, labels=ids).loss.exp().item(), 4)
        cases = [chat_case(tokenizer, c) for c in CONVERSATIONS if tokenizer.chat_template]
        reference = {"tokens": ids.shape[1], "perplexity": perplexity, "cases": cases}
        write(Path(f"real/{name}.json"), reference)
    texts = TEXTS + ["Où est la gare ?", "東京は大きい都市です。", PROSE[:400]] + reviews()[::41]
    for name in ["all-MiniLM-L6-v2", "paraphrase-multilingual-MiniLM-L12-v2"]:
        model = tf.AutoModel.from_pretrained(models / name, dtype=torch.float32).eval()
        tokenizer = tf.PreTrainedTokenizerFast(tokenizer_file=str(models / name / "tokenizer.json"))
        cases = [text_case(tokenizer, t) for t in texts]
        for case in cases:
            mean = model(torch.tensor([case["tokens"]]))[0][0].mean(0)
            case["output"] = [round(v) for v in (4000 * mean / mean.norm()).tolist()]
        write(Path(f"real/{name}.json"), {"cases": cases})
    name = "distilbert-base-uncased-finetuned-sst-2-english"
    tokenizer, model = load(name, tf.AutoModelForSequenceClassification)
    cases = [text_case(tokenizer, t) for t in reviews()]
    for case in cases:
        case["output"] = rounded(model(torch.tensor([case["tokens"]])).logits[0], 3)
    write(Path(f"real/{name}.json"), {"cases": cases})


if __name__ == "__main__":
    if len(sys.argv) > 1:
        write_real(Path(sys.argv[1]))
    else:
        write_tiny()
