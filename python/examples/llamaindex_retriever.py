"""A cerberus library as a LlamaIndex retriever. It needs the package llama-index-core.

Nodes cannot read the question or the passages, but a query engine's language model reads both.
Nodes see when a search is made, so a retry tells them something about the previous result.
"""

import asyncio

from llama_index.core.retrievers import BaseRetriever
from llama_index.core.schema import NodeWithScore, QueryBundle, TextNode

from cerberus_host import Client


class CerberusRetriever(BaseRetriever):
    """Search a library privately."""

    def __init__(self, client: Client, library: str) -> None:
        """Search the library with the given client."""
        super().__init__()
        self.client, self.library = client, library

    def _retrieve(self, query_bundle: QueryBundle) -> list[NodeWithScore]:
        return [
            NodeWithScore(
                node=TextNode(text=p.text, metadata={"title": p.title, "source": p.source}),
                score=p.score,
            )
            for p in self.client.search(self.library, query_bundle.query_str)
        ]

    async def _aretrieve(self, query_bundle: QueryBundle) -> list[NodeWithScore]:
        return await asyncio.to_thread(self._retrieve, query_bundle)
