"""Writes the test data of this directory with the packages tokenizers<1 and transformers.

    python generate.py          trains the tokenisers in tiny, and records their tokens
    python generate.py MODELS   records in real the tokens of the models in the directory MODELS

A file of tokens has one line for each text in texts.json.
"""

import json
import struct
import sys
from pathlib import Path

from tokenizers import AddedToken, Regex, Tokenizer, decoders, models, processors, trainers
from tokenizers import normalizers as norm
from tokenizers import pre_tokenizers as pre
from transformers import BertTokenizerFast

HERE = Path(__file__).parent
TEXTS = json.loads((HERE / "texts.json").read_text())
REAL = [
    "SmolLM2-135M-Instruct",
    "all-MiniLM-L6-v2",
    "distilbert-base-uncased-finetuned-sst-2-english",
    "distilgpt2",
    "paraphrase-multilingual-MiniLM-L12-v2",
]
QWEN2 = (
    r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|\p{N}"
    r"| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+"
)
LLAMA3 = QWEN2.replace(r"|\p{N}|", r"|\p{N}{1,3}|")
ADDED = [
    AddedToken("<tool>", normalized=False),
    AddedToken("<tool>x", normalized=False),
    AddedToken("s>", normalized=False),  # The special tokens hide it.
    AddedToken("<left>", lstrip=True, normalized=False),
    AddedToken("<right>", rstrip=True, normalized=False),
    AddedToken("Otter", single_word=True, normalized=True),
    AddedToken("cafe\u0301s", normalized=True),
]
RULES = {
    "\t": " ", "\n": " ", "\r": " ", "\x01": "", "\xa0": " ", "\u200d": " ", "\ufb01": "fi",
    "\uff21": "A", "\xb2": "2", "\u2122": "TM", "e\u0301": "\xe9", "\u0958": "\u0915\u093c",
}  # fmt: skip


def character_map(rules: dict[str, str]) -> bytes:
    """Returns rules as SentencePiece compiles them: a double array and the replacements."""
    units, bases, texts = {0: 0}, set(), bytearray()

    def place(at: int, keys: dict[bytes, str]) -> None:
        labels = sorted({key[0] if key else 0 for key in keys})
        base = 256
        while base in bases or any(base ^ label in units for label in labels):
            base += 1
        bases.add(base)
        units[at] |= (at ^ base) << 10 | (b"" in keys) << 8
        units.update({base ^ label: label for label in labels})
        if b"" in keys:
            units[base] = 1 << 31 | len(texts)
            texts.extend(keys[b""].encode() + b"\0")
        for label in filter(None, labels):
            place(base ^ label, {k[1:]: v for k, v in keys.items() if k and k[0] == label})

    place(0, {key.encode(): text for key, text in rules.items()})
    size = (max(units) | 255) + 1
    return struct.pack(f"<{size + 1}I", 4 * size, *(units.get(i, 0) for i in range(size))) + texts


def edit(tokenizer: Tokenizer, tokens: list[str], **settings: object) -> Tokenizer:
    """Returns a BPE tokeniser with more tokens and other settings."""
    file = json.loads(tokenizer.to_str())
    for token in tokens:
        file["model"]["vocab"].setdefault(token, len(file["model"]["vocab"]))
    file["model"].update(settings)
    return Tokenizer.from_str(json.dumps(file))


def byte_level(splitter: pre.PreTokenizer, texts: list[str], merges: int) -> Tokenizer:
    """Trains without the splitter, so that merges would cross the boundaries between words."""
    t = Tokenizer(models.BPE())
    t.pre_tokenizer = pre.ByteLevel(add_prefix_space=False, use_regex=False)
    t.decoder = decoders.ByteLevel()
    alphabet, special = pre.ByteLevel.alphabet(), ["<s>", "</s>"]
    trainer = trainers.BpeTrainer(
        vocab_size=258 + merges, initial_alphabet=alphabet, special_tokens=special
    )
    t.train_from_iterator([text.replace("s>", "") for text in texts], trainer)
    t.pre_tokenizer = splitter
    return t


def whole_words(t: Tokenizer, texts: list[str]) -> Tokenizer:
    """Makes each word of texts a token, so that any other split gives other tokens."""
    words = [word for text in texts for word, _ in t.pre_tokenizer.pre_tokenize_str(text)]
    return edit(t, words, ignore_merges=True)


def split(pattern: str) -> pre.PreTokenizer:
    rest = pre.ByteLevel(add_prefix_space=False, use_regex=False)
    return pre.Sequence([pre.Split(Regex(pattern), "isolated"), rest])


def sentencepiece(texts: list[str], merges: int, fallback: range, fuse: bool) -> Tokenizer:
    t = Tokenizer(models.BPE(unk_token="<unk>"))
    t.pre_tokenizer = pre.Metaspace()
    special = ["<unk>", "<s>", "</s>"]
    trainer = trainers.BpeTrainer(vocab_size=60 + merges, limit_alphabet=60, special_tokens=special)
    t.train_from_iterator([text.replace(">", "") for text in texts], trainer)
    t.pre_tokenizer = None
    t.decoder = decoders.Sequence(
        [decoders.Replace("▁", " "), decoders.ByteFallback(), decoders.Fuse()]
    )
    t.post_processor = processors.TemplateProcessing("<s> $A", special_tokens=[("<s>", 1)])
    return edit(t, [f"<0x{b:02X}>" for b in fallback], byte_fallback=True, fuse_unk=fuse)


def wordpiece(texts: list[str], size: int, lowercase: bool) -> Tokenizer:
    t = Tokenizer(models.WordPiece(unk_token="[UNK]", max_input_chars_per_word=20))
    t.normalizer = norm.BertNormalizer(lowercase=lowercase)
    t.pre_tokenizer = pre.BertPreTokenizer()
    t.decoder = decoders.WordPiece()
    special = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", "[MASK]"]
    trainer = trainers.WordPieceTrainer(vocab_size=size, limit_alphabet=200, special_tokens=special)
    t.train_from_iterator(texts, trainer)
    t.post_processor = processors.BertProcessing(("[SEP]", 3), ("[CLS]", 2))
    return t


def unigram(texts: list[str], size: int) -> Tokenizer:
    t = Tokenizer(models.Unigram())
    spaces = norm.Replace(Regex(" {2,}"), " ")
    t.normalizer = norm.Sequence([norm.Precompiled(character_map(RULES)), norm.Strip(), spaces])
    t.pre_tokenizer = pre.Metaspace()
    special = ["<s>", "</s>", "<unk>"]
    trainer = trainers.UnigramTrainer(vocab_size=size, special_tokens=special, unk_token="<unk>")
    latin = [text.replace("s>", "") for text in texts if max(text, default="") < "\u0370"]
    t.train_from_iterator(latin, trainer)
    t.post_processor = processors.RobertaProcessing(("</s>", 1), ("<s>", 0))
    return t


def train(texts: list[str], scale: int) -> dict[str, Tokenizer]:
    merges, gpt2 = 100 * scale, pre.ByteLevel(add_prefix_space=False)
    runs = pre.Sequence([pre.WhitespaceSplit(), pre.Digits(), pre.ByteLevel(add_prefix_space=True)])
    t = {
        "gpt2": whole_words(byte_level(gpt2, texts, 0), texts),
        "smollm2": byte_level(pre.Sequence([pre.Digits(True), gpt2]), texts, merges),
        "qwen2": byte_level(split(QWEN2), texts, merges),
        "llama3": whole_words(byte_level(split(LLAMA3), texts, merges // 4), texts),
        "lowercase": byte_level(runs, texts, merges // 2),
        "llama2": sentencepiece(texts, merges, range(256), fuse=True),
        "metaspace": sentencepiece(texts, merges, range(0xD0), fuse=False),
        "wordpiece": wordpiece(texts, 450 * scale, lowercase=False),
        "unigram": unigram(texts, 250 * scale),
    }
    t["qwen2"].normalizer = norm.NFC()
    t["lowercase"].normalizer = norm.Sequence([norm.NFD(), norm.Lowercase()])
    t["llama2"].normalizer = norm.Sequence([norm.Prepend("▁"), norm.Replace(" ", "▁")])
    t["metaspace"].pre_tokenizer = pre.Metaspace(prepend_scheme="first", split=False)
    for name in ("qwen2", "lowercase", "llama2", "metaspace", "wordpiece"):
        t[name].add_tokens(ADDED)
    return t


def reference(directory: Path) -> Tokenizer:
    """Returns the library's tokeniser for a directory, set up so that special tokens stay text."""
    if (directory / "tokenizer.json").exists():
        file = json.loads((directory / "tokenizer.json").read_text())
    else:
        file = json.loads(BertTokenizerFast.from_pretrained(directory).backend_tokenizer.to_str())
    if file["model"].get("type") == "Unigram":
        # Unigram would still find special tokens among its own pieces, so rename them.
        for token in file["added_tokens"]:
            if token["special"]:
                token["content"] = file["model"]["vocab"][token["id"]][0] = f" {token['id']} "
    t = Tokenizer.from_str(json.dumps(file | {"truncation": None, "padding": None}))
    t.encode_special_tokens = True
    return t


def record(directory: Path, out: Path) -> None:
    t = reference(directory)
    lines = (" ".join(map(str, t.encode(text, add_special_tokens=False).ids)) for text in TEXTS)
    out.write_text("".join(line + "\n" for line in lines))


def write_tiny(root: Path, texts: list[str], scale: int) -> None:
    for name, t in train(texts, scale).items():
        (root / name).mkdir(parents=True, exist_ok=True)
        t.save(str(root / name / "tokenizer.json"), pretty=False)
    (root / "bert").mkdir(exist_ok=True)
    wordpiece(texts, 450 * scale, lowercase=True).model.save(str(root / "bert"))
    (root / "bert" / "tokenizer_config.json").write_text('{"do_lower_case": true}\n')


if __name__ == "__main__" and len(sys.argv) > 1:
    (HERE / "real").mkdir(exist_ok=True)
    for model in REAL:
        record(Path(sys.argv[1], model), HERE / "real" / f"{model}.txt")
elif __name__ == "__main__":
    write_tiny(HERE / "tiny", TEXTS, 1)
    for tiny in (HERE / "tiny").iterdir():
        record(tiny, tiny / "tokens.txt")
