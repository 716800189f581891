"""Reading topology files: GraphML, GML and edge lists."""

from pathlib import Path

import pytest

from engine.base.errors import ParameterError
from engine.runtime.topology.from_file import NetworkGraph
from scenarios.inputs.topology import read_topology

GRAPHML = """<?xml version="1.0" encoding="utf-8"?>
<graphml xmlns="http://graphml.graphdrawing.org/xmlns">
  <key id="d0" for="edge" attr.name="latency_ms" attr.type="double"><default>20</default></key>
  <graph edgedefault="undirected">
    <node id="a"/><node id="b"/><node id="c"/>
    <edge source="a" target="b"><data key="d0">1.5</data></edge>
    <edge source="b" target="c"/>
  </graph>
</graphml>"""
GML = """Creator "an editor"
graph [
  node [ id 0 label "a" ] node [ id 1 label "b" ] node [ id 2 label "c" ]
  edge [ source 0 target 1 delay "1.5 ms" ] edge [ source 1 target 2 latency 0.02 ]
]"""
BOTH_LINKS = {(0, 1): 1500, (1, 2): 20_000}


@pytest.fixture
def read(tmp_path: Path):
    def read(text: str, encoding: str = "utf-8") -> NetworkGraph:
        file = tmp_path / "net.txt"
        file.write_bytes(text.encode(encoding))
        return read_topology(str(file))

    return read


@pytest.mark.parametrize(
    "text",
    [
        GRAPHML,
        GML,
        "# links\na b 1.5ms  # fast\n\nb   c 20 ms\n",
        "a b 0.0015\nb c 2e-2\nc b 0.02",
        "a b 1,5ms\nb c 0,02",
        "a,b,1.5ms\nb, c, 20 ms\n,,\n",
        "a\tb\t1500us\nb\tc\t0.02s",
        "Source;Target;Latency (ms);Owner\na;b;1,5;\nb;c;20;",
        "source,target,avg_latency_ms\na,b,1.5\nb,c,20",
        "from;to;Mean one-way delay in ms\na;b;1,5\nb;c;20",
        "source,target,medianLatency\na,b,1.5ms # fast, new\nb,c,20ms #2",
        "# the links from Paris to Rome\na b 1.5ms\n#a c 1ms\nb c 20ms",
        GML.replace("delay", 'LinkLabel "OC-3" LinkSpeedRaw 155000000.0 delay'),
        GML.replace('"1.5 ms"', "15e-04").replace("0.02", "2E-2"),
        GML.replace('"1.5 ms"', "1.5ms").replace("0.02 ]", "20ms]"),
        "# source target delay_ms\na b 1.5\nb c 20",
        "a b {'latency': 0.0015}\nb c {'latency_ms': 20}",
    ],
)
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_every_format_gives_the_same_graph(read, text: str, encoding: str) -> None:
    graph = read(text if encoding == "utf-8" else text.replace("\n", "\r\n"), encoding)
    assert (graph.labels, graph.links, graph.warnings) == (("a", "b", "c"), {(0, 1): 1500, (1, 2): 20_000}, ())


def test_gml_may_repeat_labels_and_edges(read) -> None:
    nodes = "".join(f'node [ id {number} label "Zürich" ]\n' for number in (5, 7))
    graph = read(f"graph [\n{nodes}" + "edge [ source 5 target 7 ]\n" * 2 + "]")
    assert (graph.labels, graph.links, graph.warnings) == (("Zürich", "Zürich"), {(0, 1): None}, ())


def test_all_rows_have_the_separator_of_the_first(read) -> None:
    assert read("a,b\nb,c;d e").labels == ("a", "b", "c;d e")


@pytest.mark.parametrize(
    ("text", "labels"),
    [
        ("source,target,latency\ncore,Rack #1,4ms\ncore,Rack #2,5ms", ("core", "Rack #1", "Rack #2")),
        ("Rack #1;core;4ms\nRack #2;core;5ms # new", ("Rack #1", "core", "Rack #2")),
        ("core\t#1\t4ms\ncore\t#2\t5ms", ("core", "#1", "#2")),
        ('"Rack #A" core 4ms\n"#B" core 5ms', ("Rack #A", "core", "#B")),
        ("node1 node2 4ms\nnode2 node3 5ms", ("node1", "node2", "node3")),
        ("source a 4ms\nsource target 5ms", ("source", "a", "target")),
        ("source,target,delay\nsrc,a,4ms\nsrc,dst,5ms", ("src", "a", "dst")),
        ("start a 4ms\na end 5ms", ("start", "a", "end")),
        ("1-12 11-2 4ms\n11-2 112 5ms", ("1-12", "11-2", "112")),
    ],
)
def test_a_name_may_look_like_a_comment_or_a_header(read, text: str, labels: tuple) -> None:
    graph = read(text)
    assert (graph.labels, sorted(graph.links.values()), graph.warnings) == (labels, [4000, 5000], ())


def test_node1_and_node2_are_a_header_only_if_they_are_not_nodes(read) -> None:
    assert len(read("node1,node2\nnode2,node3\nnode3,node1").links) == 3
    assert read("node1,node2\na,b").labels == ("a", "b")


def test_a_first_line_that_may_be_a_header_gives_a_warning(read) -> None:
    graph = read("city,other\nLondon,Paris")
    assert graph.size == 4 and "line 1: 'city,other' is read as a link" in graph.warnings[0]


@pytest.mark.integration
@pytest.mark.parametrize("padding", [",", ";", "\t", " ", ", "])
def test_rows_as_wide_as_a_worksheet_are_read(read, padding: str) -> None:
    separator = padding[0]
    rows = [f"a{number}{separator}a{number + 1}{padding * 16_382}\n" for number in range(100)]
    assert read(f"source{separator}target{padding * 16_382}\n{''.join(rows)}").size == 101


def test_numbered_nodes_are_in_numeric_order(read) -> None:
    assert read("10 2\n2 1").labels == ("1", "2", "10")


@pytest.mark.parametrize(
    ("text", "links", "warning"),
    [
        ("a b\na a", {(0, 1): None}, "skipped 1 self-loop"),
        ("a b 9ms\nb a 4ms", {(0, 1): 4000}, "the lowest is used"),
        ("a b 1ms\nc d", {(0, 1): 1000, (2, 3): None}, "its 2 components"),
        ("a b 20", {(0, 1): 20_000_000}, "latencies without a unit are seconds"),
        ("source,target,weight\na,b,7", {(0, 1): None}, "ignored column 'weight'; to use one as the delay"),
        ("source,target,rtt_ms,max_latency\na,b,7,9", {(0, 1): None}, "ignored columns 'rtt_ms', 'max_latency'"),
        ("source,target,avg_latency\na,b,n/a", {(0, 1): None}, "ignored column 'avg_latency'"),
        ("source,target,avg_delay,latency\na,b,7ms,9ms", {(0, 1): 9000}, "ignored column 'avg_delay'"),
        ("source,target,latency,delay\na,b,7ms,9ms", {(0, 1): 7000}, "ignored column 'delay'"),
        ("source,target,delay,delay\na,b,7ms,9ms", {(0, 1): 9000}, "ignored column 'delay (column 3)'"),
        ("source,from,to\nx,a,b", {(0, 1): None}, "ignored column 'source'"),
        (",source,target\n0,a,b", {(0, 1): None}, "ignored column '(column 1)'"),
        ("a b {'latency': '1ms', 'cost': 3}", {(0, 1): 1000}, "ignored column 'cost'"),
        ("source,target\na,b\nsource,target\nfrom,to", {(0, 1): None}, "repeated header on lines 3, 4"),
        ("origin,destination\na,b", {(0, 1): None}, "line 1 is read as the header"),
        ("delay,To city,From city\n4ms,a,b", {(0, 1): 4000}, "the columns 'From city' and 'To city'"),
        ("site,other site,latency_ms\na,b,4", {(0, 1): 4000}, "line 1 is read as the header"),
        ("u v\n1 2", {(0, 1): None}, "line 1 is read as the header"),
        ("LONDON,Paris\nLondon,Paris", {(0, 1): None, (1, 2): None}, "'LONDON' and 'London' are different nodes"),
        *[
            (f"x,{first}\nx,{second}", {(0, 1): None, (0, 2): None}, "are different nodes")
            for first, second in [
                ("Zürich", "Zurich"),
                ("New York", "new_york"),
                ("7", "007"),
                ("7", "7.0"),
                ("a", "a\u200b"),
            ]
        ],
        ("x,London\nx,London.", {(0, 1): None, (0, 2): None}, "are different nodes"),
        ("a\tb\t#DIV/0!", {(0, 1): None}, "skipped the text after # on line 1"),
        ("a,b #1\na,b", {(0, 1): None, (0, 2): None}, "'b #1' is read as a name"),
        ("# source weight target\na 3 b", {(0, 1): None}, "ignored column 'weight'"),
        ("core,Rack #A,4ms", {(0, 1): None}, "skipped the text after # on line 1"),
        ("core,Rack # 1,4ms", {(0, 1): None}, "skipped the text after # on line 1"),
        ("core Rack #1 4ms", {(0, 1): None}, "skipped the text after # on line 1"),
        ("a,b\n#1,a", {(0, 1): None}, "skipped the text after # on line 2"),
        ("a,#ops\n#ops,b", {(0, 1): None}, "skipped the text after # on line 2"),
        (GML.replace("delay", "rtt"), {(0, 1): None, (1, 2): 20_000}, "ignored edge attribute 'rtt'"),
        (GML.replace('label "a"', "delay 4"), BOTH_LINKS, "ignored the latencies of nodes"),
        (GRAPHML.replace('<node id="c"/>', ""), BOTH_LINKS, "added node 'c'"),
        (GRAPHML.replace('<node id="c"/>', '<node id="c"/>' * 2), BOTH_LINKS, "repeated declarations of node 'c'"),
        (GRAPHML.replace('"c"/>', '"c"><graph><node id="d"/></graph></node>', 1), BOTH_LINKS, "skipped node 'd'"),
        (GRAPHML.replace("</graphml>", "<graph/></graphml>"), BOTH_LINKS, "only the first of 2 graphs"),
        ("My network 2024\nsource target\na b", {(0, 1): None}, "skipped the text above the header on line 2"),
        ("graph [ directed 1 node [ id 0 ] node [ id 1 ] edge [ source 1 target 0 ] ]", {(0, 1): None}, "directed"),
    ],
)
def test_whatever_is_skipped_or_assumed_gives_a_warning(read, text: str, links: dict, warning: str) -> None:
    graph = read(text)
    assert graph.links == links
    assert len(graph.warnings) == 1 and warning in graph.warnings[0]


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("", "has 0 nodes"),
        ("a b\nc", "line 2: 'c' is not a link"),
        ("a b 1 2", "line 1: 'a b 1 2' is not a link"),
        ("a b {oops}", "line 1: the attributes are invalid"),
        *[(f"a b\nb c {value}", "line 2: .* not a valid latency") for value in ("-1", "nan", "2h", "5km")],
        ("a b\nb c 1,500", "line 2: the latency '1,500' is ambiguous: .* write 1500 or 1.5"),
        (GRAPHML[:-20], "is not valid GraphML"),
        (GRAPHML.replace("1.5", "fast"), "is not valid GraphML"),
        ('<!DOCTYPE a [<!ENTITY b "c">]><graphml/>', "declares XML entities"),
        (GML[:-1], "is not valid GML"),
        (GML.replace("target 2", "target 9"), "is not valid GML"),
    ],
)
def test_an_invalid_file_is_refused(read, text: str, error: str) -> None:
    with pytest.raises(ParameterError, match=error):
        read(text)


@pytest.mark.integration(everywhere=True)
def test_too_many_nodes_are_refused(read) -> None:
    with pytest.raises(ParameterError, match="the limits are 10,000 nodes"):
        read("".join(f"a{number} b{number}\n" for number in range(5001)))


@pytest.mark.parametrize("text", ['a,b\na,"Paris\nNord",4', 'a\tb\na\t"b\n', 'a b\na "b 4ms\n'])
def test_an_open_quote_in_an_edge_list_is_refused(write, text):
    with pytest.raises(ParameterError, match=r'line 2: a quote \("\) is not closed'):
        read_topology(write("net.csv", text))


def test_a_quote_inside_a_name_is_text(write):
    graph = read_topology(write("net.csv", 'source,target\ncore,19" rack\n'))
    assert (graph.labels, graph.warnings) == (("core", '19" rack'), ())
