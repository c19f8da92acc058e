"""Tests `cerberus chat --serve` with OpenAI's package. TestServeWithOpenAIPackage runs it.

The model is that of package languagetest: random weights, a token for two bytes of a prompt, one
character for each token of an answer, and encode misbehaves on the words "inflate" and "refuse".
"""

import os
import unittest
from concurrent.futures import ThreadPoolExecutor

import openai

# Without the base URL the package would call its default host. Strict validation checks every
# response against the package's schema.
client = openai.OpenAI(
    base_url=os.environ["OPENAI_BASE_URL"], max_retries=0, _strict_response_validation=True
)


def user(content):
    return {"role": "user", "content": content}


def create(*messages, **params):
    params = {"model": "tiny", "max_tokens": 24, "temperature": 0} | params
    return client.chat.completions.create(messages=list(messages), **params)


def text(*messages, **params):
    return create(*messages, **params).choices[0].message.content


class Serve(unittest.TestCase):
    def test_models(self):
        self.assertEqual([m.id for m in client.models.list()], ["tiny"])
        self.assertEqual(client.models.retrieve("tiny").id, "tiny")
        with self.assertRaises(openai.NotFoundError):
            create(user("Hello"), model="other")

    def test_completion(self):
        r = create(user("Hello"), max_completion_tokens=10)
        self.assertEqual(r.choices[0].finish_reason, "length")
        self.assertEqual((r.usage.prompt_tokens, r.usage.completion_tokens), (7, 10))
        self.assertFalse(r.cerberus["prompt_truncated"])

    def test_stream(self):
        chunks = list(create(user("Hello"), stream=True, stream_options={"include_usage": True}))
        pieces = [c.choices[0].delta.content or "" for c in chunks[:-1]]
        self.assertEqual("".join(pieces), text(user("Hello")))
        self.assertEqual(chunks[-2].choices[0].finish_reason, "length")
        self.assertEqual((chunks[-1].choices, chunks[-1].usage.completion_tokens), ([], 24))

    def test_stream_helper_and_stop(self):
        whole = text(user("Hello"))
        stop = whole[10:13]
        with client.chat.completions.stream(
            model="tiny", messages=[user("Hello")], temperature=0, max_tokens=24, stop=stop
        ) as stream:
            choice = stream.get_final_completion().choices[0]
        self.assertEqual(choice.message.content, whole[: whole.index(stop)])
        self.assertEqual(choice.finish_reason, "stop")

    def test_abandoned_stream(self):
        with create(user("Hello"), stream=True, max_tokens=200) as stream:
            next(stream)
        self.assertEqual(len(text(user("Hello"))), 24)

    def test_seed(self):
        draws = [text(user("Hello"), temperature=1.5, top_p=0.95, seed=s) for s in (0, 0, 1)]
        self.assertEqual(draws[0], draws[1])
        self.assertNotEqual(draws[0], draws[2])

    def test_parts_and_developer_role(self):
        parts = [{"type": "text", "text": "a"}, {"type": "text", "text": "b"}]
        self.assertEqual(
            text({"role": "developer", "content": "Be brief."}, user(parts)),
            text({"role": "system", "content": "Be brief."}, user("a\nb")),
        )

    def test_interleaved_conversations(self):
        def talk(name):
            first = create(user(name))
            return first, create(user(name), first.choices[0].message, user("And?"))

        with ThreadPoolExecutor() as pool:
            for first, second in pool.map(talk, ["one", "two", "three"]):
                cached = second.usage.prompt_tokens_details.cached_tokens
                self.assertEqual(cached, first.usage.total_tokens - 1)
                self.assertLessEqual(second.cerberus["slots"], 64 + 24)

    def test_truncated_and_refused_prompts(self):
        with self.assertRaisesRegex(openai.BadRequestError, "--prompt-tokens 384"):
            create(user("inflate " * 20), extra_body={"prompt_tokens": 64})
        r = create(user("inflate " * 20), extra_body={"prompt_tokens": 384})
        self.assertFalse(r.cerberus["prompt_truncated"])
        choice = create(user("refuse")).choices[0]
        self.assertEqual(choice.finish_reason, "content_filter")
        self.assertTrue(choice.message.refusal)

    def test_errors(self):
        with self.assertRaises(openai.AuthenticationError):
            client.with_options(api_key="wrong").models.list()
        with self.assertRaises(openai.PermissionDeniedError):
            client.models.list(extra_headers={"Origin": "http://127.0.0.1:1"})
        for stream in (False, True):
            with self.assertRaises(openai.BadRequestError) as raised:
                create(user("word " * 4000), stream=stream)
            self.assertEqual(raised.exception.code, "context_length_exceeded")
        for name, value in {
            "tool_choice": "required",
            "n": 2,
            "response_format": {"type": "json_object"},
        }.items():
            with self.assertRaises(openai.BadRequestError) as raised:
                create(user("Hello"), **{name: value})
            self.assertEqual(raised.exception.param, name)


if __name__ == "__main__":
    unittest.main()
